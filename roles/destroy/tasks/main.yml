---
- name: Remove the images
  when: lab.platform != "local"
  block:
    - name: List the lab's images
      ansible.builtin.command:
        argv:
          - docker
          - image
          - ls
          - --filter=reference={{ lab.image_registry }}/raft-zmq-*
          - "--format={{ '{{.Repository}}:{{.Tag}}' }}"
      register: destroy_listed
      changed_when: false

    - name: Remove them
      ansible.builtin.command:
        argv: "{{ ['docker', 'image', 'rm', '--force'] + destroy_images }}"
      changed_when: true
      when: destroy_images | length > 0
      vars:
        destroy_images: "{{ destroy_listed.stdout_lines | reject('search', '<none>') }}"  # their tag was reassigned

    - name: Remove the build stage images  # BuildKit has none, and manages its own cache
      ansible.builtin.command:
        argv: [docker, image, prune, --force, --filter=label=org.opencontainers.image.title=raft-zmq-build]
      register: destroy_pruned
      changed_when: destroy_pruned.stdout is search('(?i)deleted')

- name: Delete the generated files  # a lab on this machine outlives the removal of one on another cluster
  ansible.builtin.file:
    path: "{{ lab.build_dir }}/{{ item }}"
    state: absent
  loop: "{{ ['wheelhouse', 'lib'] + ([] if lab.platform == 'kubernetes' else ['kind.yaml']) }}"

- name: Remove what the kind cluster has used
  when: lab.platform == "kind"
  block:
    - name: Remove the registry  # after the cluster, because its label identifies the lab's owner
      ansible.builtin.command:
        argv: [docker, rm, --force, --volumes, "{{ item }}"]
      loop: "{{ lab.registries }}"
      changed_when: true

    - name: Remove kind's network
      ansible.builtin.import_tasks: network.yml
