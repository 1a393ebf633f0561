---
- name: Check your own Raft  # included, because it sets images_raft_check
  ansible.builtin.include_tasks: check_raft.yml
  when: images_raft != "" and images_raft_check.rc is not defined

- name: Compute the tag, and look for images that have it
  ansible.builtin.import_tasks: check.yml

- name: Build the missing images
  when: images_found.rc != 0 and not ansible_check_mode
  block:
    - name: Prepare the wheelhouse
      ansible.builtin.import_tasks: wheelhouse.yml

    - name: Copy your own Raft
      ansible.builtin.copy:
        src: "{{ images_raft_sources.folder }}/{{ item }}"
        dest: "{{ images_source_dir }}/build/raft/{{ (images_tag ~ '/' ~ item) | dirname }}/"
        mode: "0755"
        directory_mode: "0755"
      loop: "{{ images_raft_sources.names }}"

    - name: Build the images
      ansible.builtin.command:
        argv:
          - env
          - -uBUILDX_BUILDER  # another builder would not load the images into Docker
          - BUILDX_NO_DEFAULT_ATTESTATIONS=1  # with the time of the build, the same sources would give another image
          - DOCKER_DEFAULT_PLATFORM={{ images_platform }}
          - docker
          - build
          - --tag={{ item.name }}:{{ item.tag }}
          - --target={{ item.stage }}
          - --build-arg=BASE_IMAGE={{ images_base }}
          - --build-arg=VERSION={{ images_version }}
          - --build-arg=REVISION={{ item.tag }}
          - --build-arg=RAFT={{ images_raft_sources.names | first | default('') }}
          - "{{ images_source_dir }}"
      loop: "{{ images_targets | images_builds(images_names, images_tags, images_source_tag) }}"
      loop_control:
        label: "{{ item.target }} {{ item.tag }}"
        index_var: images_build_index
      register: images_last_build
      changed_when: true
      # The images share most stages, so a failure would only repeat. Ansible before 2.18 cannot parse `break_when`.
      when: images_build_index == 0 or images_last_build.rc | default(1) == 0

- name: Describe the change
  ansible.builtin.debug:
    msg: "Would build the {{ images_targets | join(' and ') }} images with the tag {{ images_tag }}."
  changed_when: true
  when: ansible_check_mode and images_found.rc != 0
