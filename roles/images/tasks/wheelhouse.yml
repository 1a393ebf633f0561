---
# The wheelhouse holds the libraries for the images' Python version and architecture. They are downloaded on the host,
# where the user's proxy and mirror work.
- name: Create the wheelhouse
  ansible.builtin.file:
    path: "{{ lab.build_dir }}/wheelhouse"
    state: directory
    mode: u+rwx

- name: Download the libraries and the build backend  # pip skips existing wheels
  ansible.builtin.shell:
    cmd: |
      wheels={{ lab.build_dir | quote }}/wheelhouse
      {{ ansible_playbook_python | quote }} -m pip download --disable-pip-version-check --only-binary=:all: \
        --python-version={{ lab.images.base_python | quote }} \
        --platform=manylinux_2_28_{{ images_machine }} --platform=manylinux2014_{{ images_machine }} \
        --find-links="$wheels" --dest="$wheels" --implementation=cp \
        --requirement=tools/images/server.txt --requirement=tools/images/lab.txt hatchling
    chdir: "{{ lab.root }}"
  changed_when: true
  vars:
    images_machine: "{{ {'amd64': 'x86_64', 'arm64': 'aarch64'}[lab.images.architecture] }}"

- name: Record the list's hash
  ansible.builtin.copy:
    content: "{{ lab.images.libraries_hash }}"
    dest: "{{ lab.build_dir }}/wheelhouse/made-from"
    mode: u+rw
