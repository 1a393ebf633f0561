---
- name: List the lab's images
  ansible.builtin.command:
    argv:
      - docker
      - image
      - ls
      - --filter=reference={{ images_registry }}/{{ images_name_prefix }}*
      - "--format={{ '{{.Repository}}:{{.Tag}}' }}"
  register: images_built
  changed_when: false
  check_mode: false

- name: Remove the images
  ansible.builtin.command:
    argv: "{{ ['docker', 'image', 'rm', '--force'] + images_tagged }}"
  changed_when: true
  when: images_tagged | length > 0
  vars:
    images_tagged: "{{ images_built.stdout_lines | reject('search', '<none>') }}"  # their tag was reassigned

- name: Remove the build stage images  # BuildKit has none, and manages its own cache
  ansible.builtin.command:
    argv: [docker, image, prune, --force, --filter=label=org.opencontainers.image.title=raft-zmq-build]
  register: images_pruned
  changed_when: images_pruned.stdout is search('(?i)deleted')
