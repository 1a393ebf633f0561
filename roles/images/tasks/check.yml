---
- name: Compute the tag
  ansible.builtin.import_tasks: tag.yml

- name: Check whether the images exist
  ansible.builtin.command:
    argv: "{{ ['docker', 'image', 'inspect', '--format=.'] + images_names | product(images_tags) | map('join', ':') }}"
  register: images_found
  changed_when: false
  failed_when: false
  check_mode: false
