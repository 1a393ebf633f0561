---
- name: Check whether Go is installed
  ansible.builtin.command:
    argv: [go, version]
  register: tools_go
  changed_when: false
  failed_when: false

- name: Check that Go is available
  ansible.builtin.assert:
    that: tools_go.rc == 0
    fail_msg: >-
      {{ tools_tool.name }}: expected a version from {{ tools_tool.at_least }} up to, but not including,
      {{ tools_tool.below }}, found {{ 'none' if tools_found == '0' else tools_found }}; the download failed
      ({{ tools_download_error }}), and Go is not available to build it.
      Put {{ tools_tool.name }} {{ tools_tool.version }} on PATH.
    quiet: true

- name: Announce the compilation, which takes several minutes
  ansible.builtin.debug:
    msg: >-
      Compiling {{ tools_tool.name }} {{ tools_tool.version }} with Go, because the download failed.
      This takes several minutes.
  vars:
    lab_show_at_once: true

- name: Build the tool
  ansible.builtin.include_tasks: "build_{{ tools_tool.name }}.yml"
