---
- name: Compute the tag, and look for images that have it
  ansible.builtin.import_tasks: check.yml

- name: Check that the images exist
  ansible.builtin.assert:
    that: images_found.rc == 0
    fail_msg: >-
      images: expected {{ images_names | product(images_tags) | length }} for the current sources, found {{
      images_found.stdout_lines | length }}. {{ images_found.stderr_lines | join('. ') }}. Build them with
      `ansible-playbook {{ lab_playbooks }}/build.yml`.
    quiet: true
