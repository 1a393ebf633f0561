---
# The wheelhouse holds the wheels of the project and its libraries, for the images' Python version and architecture.
- name: Build the project's wheel
  ansible.builtin.shell:
    cmd: |
      set -e
      wheels={{ images_wheelhouse_dir | quote }}
      rm -f "$wheels"/raft_zmq-*.whl
      {{ ansible_playbook_python | quote }} -m hatchling build --target=wheel --directory="$wheels"
    chdir: "{{ images_source_dir }}"
  changed_when: true

- name: Download the libraries  # pip skips existing wheels
  ansible.builtin.shell:
    cmd: |
      set -e
      wheels={{ images_wheelhouse_dir | quote }}
      grep == requirements.txt > "$wheels"/constraints.txt
      {{ ansible_playbook_python | quote }} -m pip download --disable-pip-version-check --only-binary=:all: \
        --implementation=cp --python-version={{ images_base_python | quote }} \
        --platform=manylinux_2_28_{{ images_machine }} --platform=manylinux2014_{{ images_machine }} \
        --constraint="$wheels"/constraints.txt --find-links="$wheels" --dest="$wheels" "$wheels"/raft_zmq-*.whl
      echo {{ images_libraries_hash }} > {{ images_stamp | quote }}
    chdir: "{{ images_source_dir }}"
  changed_when: true
  when: images_stamp is not exists or lookup('ansible.builtin.file', images_stamp) != images_libraries_hash
  vars:
    images_stamp: "{{ images_wheelhouse_dir }}/made-from"
    images_libraries_hash: >-
      {{ ['pyproject.toml', 'requirements.txt']
         | images_hash(images_source_dir, [images_base_python, images_machine]) }}
    images_machine: "{{ {'amd64': 'x86_64', 'arm64': 'aarch64'}[images_target_architecture] }}"
