---
- name: Delete the previous copy of the chart
  ansible.builtin.file:
    path: "{{ lab.build_dir }}/chart"
    state: absent

- name: Copy the chart
  ansible.builtin.copy:
    src: "{{ lab.chart_dir }}/"
    dest: "{{ lab.build_dir }}/chart/"
    remote_src: true  # one module for all files
    mode: preserve

- name: Set the images in the copy  # the tag identifies the sources, so a changed build is pulled
  ansible.builtin.replace:
    path: "{{ lab.build_dir }}/chart/values.yaml"
    regexp: "(?m)^  {{ item.key }}: .*$"
    replace: "  {{ item.key }}: {{ item.value }}"
  loop: "{{ publish_image | dict2items }}"
  vars:
    publish_image:
      registry: "{{ lab.image_registry }}"
      tag: "{{ lab.images.tag | default('') | to_json }}"
      pullPolicy: IfNotPresent

- name: Package the chart
  ansible.builtin.command:
    argv: [helm, package, "{{ lab.build_dir }}/chart", --destination, "{{ lab.build_dir }}"]
  register: publish_package
  changed_when: true

- name: Show the command that installs the chart
  ansible.builtin.debug:
    msg: "helm install raft {{ publish_package.stdout | regex_search('saved it to: (.+)', '\\1') | first | quote }}"
