---
- name: Copy the chart
  ansible.builtin.shell:
    cmd: >-
      rm -rf {{ publish_copy | quote }} && mkdir -p {{ publish_copy | quote }} &&
      cp -R {{ publish_chart | quote }}/. {{ publish_copy | quote }}
  changed_when: true
  vars: &copy
    publish_copy: "{{ publish_build_dir }}/chart"

- name: Set the images in the copy  # the tag identifies the sources, so a changed build is pulled
  ansible.builtin.replace:
    path: "{{ publish_copy }}/values.yaml"
    regexp: "(?m)^  {{ item.key }}: .*$"
    replace: "  {{ item.key }}: {{ item.value }}"
  loop: "{{ {'registry': publish_registry, 'tag': publish_tag | to_json, 'pullPolicy': 'IfNotPresent'} | dict2items }}"
  vars: *copy

- name: Package the chart
  ansible.builtin.command:
    argv: [helm, package, "{{ publish_copy }}", --destination, "{{ publish_build_dir }}"]
  register: publish_package
  changed_when: true
  vars: *copy

- name: Show the command that installs the chart
  ansible.builtin.debug:
    msg: "helm install raft {{ publish_package.stdout | regex_search('saved it to: (.+)', '\\1') | first | quote }}"
