---
- name: Check the platform of the images
  ansible.builtin.assert:
    that: images_platform is match('linux/(amd64|arm64)(/v[0-9]+)?$')
    fail_msg: "DOCKER_DEFAULT_PLATFORM: expected linux/amd64 or linux/arm64, found '{{ images_platform }}'."
    quiet: true
  when: images_platform != ""

- name: Compute the tag from the sources
  ansible.builtin.set_fact:
    images_source_tag: src-{{ images_sources | images_hash(images_source_dir, images_settings) }}
    images_version: "{{ images_chart.version }}"
  vars:
    images_chart: "{{ lookup('ansible.builtin.file', images_source_dir ~ '/chart/Chart.yaml') | from_yaml }}"
    images_settings: "{{ [images_chart.version, images_base, images_base_python, images_target_architecture] }}"

- name: Hash your own Raft
  ansible.builtin.import_tasks: hash_raft.yml

- name: Add the hash of your own Raft
  ansible.builtin.set_fact:
    images_tag: "{{ images_source_tag }}{{ '-' ~ images_raft_hash if images_raft }}"
    images_built_for: "{{ images_registry }}"
