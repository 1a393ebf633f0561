---
# The wheelhouse holds the libraries for the images' Python version and architecture. They are downloaded on the host,
# where the user's proxy and mirror work.
- name: Download the libraries if their list has changed
  when: lookup('ansible.builtin.file', images_stamp, errors='ignore') != images_libraries_hash
  vars:
    images_stamp: "{{ [images_source_dir, images_wheelhouse_dir, 'made-from'] | path_join }}"
    images_libraries_hash: >-
      {{ ['pyproject.toml', 'requirements.txt']
         | images_hash(images_source_dir, [images_base_python, images_machine]) }}
    images_machine: "{{ {'amd64': 'x86_64', 'arm64': 'aarch64'}[images_target_architecture] }}"
  block:
    - name: Create the wheelhouse
      ansible.builtin.file:
        path: "{{ images_stamp | dirname }}"
        state: directory
        mode: u+rwx

    - name: List the libraries, and download them  # pip skips existing wheels
      ansible.builtin.shell:
        cmd: |
          set -e
          wheels={{ images_wheelhouse_dir | quote }}
          {{ ansible_playbook_python | quote }} tools/image.py requirements > "$wheels"/libraries.txt
          {{ ansible_playbook_python | quote }} -m pip download --disable-pip-version-check --only-binary=:all: \
            --python-version={{ images_base_python | quote }} \
            --platform=manylinux_2_28_{{ images_machine }} --platform=manylinux2014_{{ images_machine }} \
            --requirement="$wheels"/libraries.txt --find-links="$wheels" --dest="$wheels" --implementation=cp
        chdir: "{{ images_source_dir }}"
      changed_when: true

    - name: Record the list's hash
      ansible.builtin.copy:
        content: "{{ images_libraries_hash }}"
        dest: "{{ images_stamp }}"
        mode: u+rw
