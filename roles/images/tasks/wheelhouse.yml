---
# The wheelhouse holds the wheels of the project and its dependencies, for the images' Python version and architecture.
# The made-from file holds the tag of its sources, so that an unchanged wheelhouse is not rebuilt.
- name: Build the wheel and download its dependencies  # pip skips existing wheels
  ansible.builtin.shell:
    cmd: |
      set -e
      python={{ ansible_playbook_python | quote }} wheels={{ images_wheelhouse_dir | quote }}
      mkdir -p "$wheels"
      rm -f "$wheels"/made-from "$wheels"/raft_zmq-*.whl
      "$python" -m hatchling build --target=wheel --directory="$wheels"
      grep == requirements.txt > "$wheels"/constraints.txt
      "$python" -m pip download --disable-pip-version-check --only-binary=:all: \
        --implementation=cp --python-version={{ images_base_python | quote }} \
        --platform=manylinux_2_28_{{ images_machine }} --platform=manylinux2014_{{ images_machine }} \
        --constraint="$wheels"/constraints.txt --find-links="$wheels" --dest="$wheels" "$wheels"/raft_zmq-*.whl
      echo {{ images_source_tag }} > "$wheels"/made-from
    chdir: "{{ images_source_dir }}"
  changed_when: true
  when: images_made_from != images_source_tag and not ansible_check_mode
  vars:
    images_made_from: >-
      {{ lookup('ansible.builtin.file', images_stamp) if images_stamp is exists else '' }}
    images_stamp: "{{ images_wheelhouse_dir }}/made-from"
    images_machine: "{{ {'amd64': 'x86_64', 'arm64': 'aarch64'}[images_target_architecture] }}"
