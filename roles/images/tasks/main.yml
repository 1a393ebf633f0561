---
- name: Check your own Raft
  ansible.builtin.include_tasks: check_raft.yml
  when: images_raft != "" and images_raft_check is not defined

- name: Compute the tag
  ansible.builtin.include_tasks: tag.yml

- name: Prepare the wheelhouse
  ansible.builtin.include_tasks: wheelhouse.yml

- name: Create the directory for your own Raft
  ansible.builtin.file:
    path: "{{ images_source_dir }}/build/raft"
    state: directory
    mode: "0755"
  when: images_raft != ""

- name: Copy your own Raft
  ansible.builtin.copy:
    src: "{{ images_raft | realpath }}"
    dest: "{{ images_source_dir }}/build/raft/"
    mode: "0755"
  when: images_raft != ""

- name: Check whether the images exist
  ansible.builtin.include_tasks: check.yml

- name: Build the images
  ansible.builtin.command:
    argv:
      - env
      - -uBUILDX_BUILDER  # another builder would not load the images into Docker
      - DOCKER_DEFAULT_PLATFORM={{ images_platform }}
      - docker
      - build
      - --tag={{ item.1[1] }}:{{ item.0 }}
      - --target={{ item.1[0] }}{{ '-own-raft' if item.1[0] == 'server' and item.0 != images_source_tag }}
      - --build-arg=BASE_IMAGE={{ images_base }}
      - --build-arg=VERSION={{ images_version }}
      - --build-arg=REVISION={{ item.0 }}
      - --build-arg=RAFT={{ images_raft | basename }}
      - "{{ images_source_dir }}"
  loop: "{{ images_tags | product(images_targets | zip(images_names)) }}"
  loop_control:
    label: "{{ item.1[0] }} {{ item.0 }}"
  changed_when: true
  when: images_found.rc != 0

- name: Describe the change
  ansible.builtin.debug:
    msg: "Would build the {{ images_targets | join(' and ') }} images with the tag {{ images_tag }}."
  changed_when: true
  when: ansible_check_mode and images_found.rc != 0
