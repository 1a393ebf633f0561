---
- name: List the images on this machine
  ansible.builtin.command:
    argv: [docker, image, ls, "--format={{ '{{.Repository}}:{{.Tag}}' }}"]
  register: registry_local_images
  changed_when: false
  when: lab.registry.needs == "create"

- name: Start the registry
  when: lab.registry.needs != "nothing"
  block:
    - name: Create the container  # its labels say which checkout owns the lab
      ansible.builtin.command:
        argv:
          - docker
          - create
          - --name={{ lab.registry.name }}
          - --label=raft-zmq.checkout={{ lab.root }}
          - --label=raft-zmq.port={{ lab.registry.port }}
          - --publish=127.0.0.1:{{ lab.registry.port }}:5000
          - --restart=unless-stopped
          - "{{ (registry_images | select('in', registry_local_images.stdout_lines) + registry_images) | first }}"
      register: registry_created
      changed_when: true
      when: lab.registry.needs == "create"

    - name: Start the container
      ansible.builtin.command:
        argv: [docker, start, "{{ lab.registry.name }}"]
      changed_when: true
  rescue:
    - name: Remove the new container  # its label records the port, which may be in use
      ansible.builtin.command:
        argv: [docker, rm, --force, "{{ lab.registry.name }}"]
      changed_when: true
      when: registry_created.rc | default(1) == 0

    - name: Report the error
      ansible.builtin.fail:
        msg: >-
          registry: expected a container running {{ registry_images | join(' or ') }} on port {{ lab.registry.port }},
          found: {{ registry_error }}.
          {{ 'Free the port or choose another lab_registry_port.' if registry_error is search(registry_port_in_use)
             else 'Fix this Docker error and try again, or set LAB_PLATFORM=local to run the lab without Docker.' }}
      vars:
        registry_error: "{{ ansible_failed_result.stderr | default(ansible_failed_result.msg, true) | trim }}"
