---
- name: List the images on this machine
  ansible.builtin.command:
    argv: [docker, image, ls, "--format={{ '{{.Repository}}:{{.Tag}}' }}"]
  register: registry_local
  changed_when: false

- name: Start the registry
  block:
    - name: Create the container  # an existing one may belong to another checkout, so leave it
      ansible.builtin.command:
        argv:
          - docker
          - create
          - --name={{ registry_name }}
          - --label=raft-zmq.checkout={{ registry_checkout }}
          - --label=raft-zmq.port={{ registry_port }}
          - --publish=127.0.0.1:{{ registry_port }}:5000
          - --restart=unless-stopped
          - "{{ (registry_images | select('in', registry_local.stdout_lines) | list + registry_images) | first }}"
      register: registry_created
      changed_when: registry_created.rc == 0
      failed_when: registry_created.rc != 0 and 'is already in use' not in registry_created.stderr

    - name: Read the owner of an existing container
      ansible.builtin.command:
        argv: "{{ registry_inspect }}"
      register: registry_existing
      changed_when: false
      when: registry_created.rc != 0

    - name: Start the container
      ansible.builtin.command:
        argv: [docker, start, "{{ registry_name }}"]
      changed_when: true
      when: registry_owner == registry_checkout
  rescue:
    - name: Remove the new container  # its label records the port, which may be in use
      ansible.builtin.command:
        argv: [docker, rm, --force, "{{ registry_name }}"]
      changed_when: true
      when: registry_created.rc == 0

    - name: Report the error
      ansible.builtin.fail:
        msg: >-
          registry: expected a container running {{ registry_images | join(' or ') }} on port {{ registry_port }},
          found: {{ registry_error }}.
          {{ 'Free the port or choose another lab_registry_port.' if registry_error is search(registry_port_in_use)
             else 'Fix this Docker error, or set LAB_PLATFORM=local to run the lab without Docker.' }}
      vars:
        registry_error: "{{ ansible_failed_result.stderr | default(ansible_failed_result.msg, true) | trim }}"

- name: Check that the registry belongs to this checkout
  ansible.builtin.assert:
    that: registry_owner == registry_checkout
    fail_msg: >-
      Container {{ registry_name }} belongs to {{ registry_owner or 'another program' }}, not to this checkout.
      {{ 'It started a lab at the same time. Run this command again.' if registry_owner else 'Remove or rename it.' }}
    quiet: true
