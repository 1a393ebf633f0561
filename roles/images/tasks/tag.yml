---
- name: Check the platform of the images
  ansible.builtin.assert:
    that: images_platform is match('linux/(amd64|arm64)(/v[0-9]+)?$')
    fail_msg: "DOCKER_DEFAULT_PLATFORM: expected linux/amd64 or linux/arm64, found '{{ images_platform }}'."
    quiet: true
  when: images_platform != ""

- name: Hash the source files
  ansible.builtin.find:
    paths: "{{ ['raft_zmq', 'raftlab', 'experiments', 'client'] | map('regex_replace', '^', images_source_dir ~ '/') }}"
    recurse: true
    excludes: ["*.pyc", "*.pyc.*"]  # the second pattern matches a .pyc that Python is still writing
    get_checksum: true
    checksum_algorithm: sha256
  register: images_code

- name: Hash the build files
  ansible.builtin.find:
    paths: ["{{ images_source_dir }}"]
    patterns: [Dockerfile, .dockerignore, pyproject.toml, requirements.txt, README.md]
    hidden: true
    get_checksum: true
    checksum_algorithm: sha256
  register: images_build_files

- name: Hash your own Raft
  ansible.builtin.stat:
    path: "{{ images_raft | realpath }}"
  register: images_raft_file
  when: images_raft != ""

- name: Compute the tag from the hashes
  ansible.builtin.set_fact:
    images_source_tag: "src-{{ images_files | images_source_hash(images_source_dir, images_settings) }}"
    images_version: "{{ images_chart.version }}"
  vars:
    images_chart: "{{ lookup('ansible.builtin.file', images_source_dir ~ '/chart/Chart.yaml') | from_yaml }}"
    images_files: "{{ images_code.files + images_build_files.files }}"
    images_settings: "{{ [images_chart.version, images_base, images_base_python, images_target_architecture] }}"

- name: Add the hash of your own Raft
  ansible.builtin.set_fact:
    images_tag: "{{ images_source_tag }}{{ '-' ~ images_raft_file.stat.checksum[:8] if images_raft }}"
