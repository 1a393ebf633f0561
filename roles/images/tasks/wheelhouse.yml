---
# The wheelhouse holds the wheels of the project and its dependencies, for the Python and the processor of the images.
# The file made-from holds the tag of its sources, so that an unchanged wheelhouse is not rebuilt.
- name: Create the wheelhouse
  when: images_made_from != images_source_tag and not ansible_check_mode
  vars:
    images_made_from: "{{ lookup('ansible.builtin.file', images_wheelhouse_dir ~ '/made-from', errors='ignore') }}"
    images_pip: ["{{ ansible_playbook_python }}", -m, pip, --disable-pip-version-check]
  block:
    - name: Delete old wheels
      ansible.builtin.shell:
        cmd: >-
          mkdir -p {{ images_wheelhouse_dir | quote }} && cd {{ images_wheelhouse_dir | quote }} &&
          rm -f made-from raft_zmq-*.whl && grep == {{ images_source_dir | quote }}/requirements.txt > constraints.txt
        chdir: "{{ images_source_dir }}"
      changed_when: true

    - name: Build the wheel of the project
      ansible.builtin.command:
        argv: "{{ images_pip + ['wheel', '--no-deps', '--wheel-dir', images_wheelhouse_dir, images_source_dir] }}"
      changed_when: true

    - name: Download the wheels of the dependencies  # pip keeps those that exist
      ansible.builtin.command:
        argv: "{{ images_pip + images_download + [images_own_wheel] }}"
      changed_when: images_fetched.stdout is search('Saved ')
      register: images_fetched
      vars:
        images_own_wheel: "{{ images_wheelhouse_dir }}/raft_zmq-{{ images_version }}-py3-none-any.whl"
        images_machine: "{{ {'amd64': 'x86_64', 'arm64': 'aarch64'}[images_architecture] }}"
        images_download:
          - download
          - "--only-binary=:all:"
          - --implementation=cp
          - --python-version={{ images_base_python }}
          - --platform=manylinux_2_28_{{ images_machine }}
          - --platform=manylinux2014_{{ images_machine }}
          - --constraint={{ images_wheelhouse_dir }}/constraints.txt
          - --find-links={{ images_wheelhouse_dir }}
          - --dest={{ images_wheelhouse_dir }}

    - name: Store the tag of the wheelhouse
      ansible.builtin.shell:
        cmd: echo {{ images_source_tag }} > {{ images_wheelhouse_dir | quote }}/made-from
      changed_when: true
