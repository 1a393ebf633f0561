---
- name: Download the libraries
  ansible.builtin.import_tasks: wheelhouse.yml
  when: lab.images.needs_libraries

- name: Copy your own Raft
  ansible.builtin.copy:
    src: "{{ lab.images.raft_dir }}/{{ item }}"
    dest: "{{ lab.root }}/build/raft/{{ (lab.images.builds[-1].tag ~ '/' ~ item) | dirname }}/"
    mode: "0755"
    directory_mode: "0755"
  loop: "{{ lab.images.raft_files }}"

- name: Build the missing images
  ansible.builtin.command:
    argv:
      - env
      - -uBUILDX_BUILDER  # another builder would not load the images into Docker
      - BUILDX_NO_DEFAULT_ATTESTATIONS=1  # with the time of the build, the same sources would give another image
      - DOCKER_DEFAULT_PLATFORM={{ lab.images.platform }}
      - docker
      - build
      - --tag={{ item.name }}:{{ item.tag }}
      - --target={{ item.stage }}
      - --build-arg=PIP_NO_INDEX=1
      - --build-arg=BASE_IMAGE={{ lab.images.base }}
      - --build-arg=VERSION={{ lab.images.version }}
      - --build-arg=REVISION={{ item.tag }}
      - --build-arg=RAFT={{ lab.images.raft_files | first | default('') }}
      - "{{ lab.root }}"
  loop: "{{ lab.images.builds }}"
  loop_control:
    label: "{{ item.stage }} {{ item.tag }}"
    index_var: images_build_index
  register: images_last_build
  changed_when: true
  # The images share most stages, so a failure would only repeat. Ansible before 2.18 cannot parse `break_when`.
  when: images_build_index == 0 or images_last_build.rc | default(1) == 0

- name: Push the images  # the version is the chart's default tag, so it never includes the user's own Raft
  ansible.builtin.shell:
    cmd: |
      set -e
      {% for image in lab.images.pushes %}
      image={{ image.name | quote }}
      docker push --quiet "$image:{{ image.tag }}"
      {% if image.stage != 'server-own-raft' %}
      docker tag "$image:{{ image.tag }}" "$image:{{ lab.images.version }}"
      docker push --quiet "$image:{{ lab.images.version }}"
      {% endif %}
      {% endfor %}
  register: images_pushed
  until: images_pushed.rc == 0  # a registry that was just started may need a moment
  retries: 5
  delay: 1
  changed_when: true
  when: lab.images.pushes | length > 0

- name: Check that your server's images build  # before the old cluster is deleted; the experiment reuses the layers
  ansible.builtin.command:
    argv:
      - "{{ ansible_playbook_python }}"
      - -m
      - raftlab.servers.check_server
      - "{{ lab.server }}"
      - --build-for={{ lab.image_registry }}
  changed_when: false
  when: lab.server != "" and lab.platform == "kind"
