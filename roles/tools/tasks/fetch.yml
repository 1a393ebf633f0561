---
# Installs one tool. `tools_tool` is its entry in tools_wanted, `tools_found` the unsuitable version on PATH.
- name: Create the tools directory
  ansible.builtin.file:
    path: "{{ tools_dir }}"
    state: directory
    mode: "0755"

- name: Detect the operating system and the processor
  ansible.builtin.setup:
    gather_subset: ["!all", "!min", "platform"]
  when: ansible_facts.system is not defined

- name: Download or build the tool
  when: not ansible_check_mode
  block:
    - name: Download the release
      ansible.builtin.include_tasks: "download_{{ tools_tool.name }}.yml"
      vars:
        tools_platform: >-
          {{ ansible_facts.system | lower }}-{{
          {'x86_64': 'amd64', 'aarch64': 'arm64'}[ansible_facts.architecture] | default(ansible_facts.architecture) }}
  rescue:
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
      vars:
        tools_download_error: "{{ ansible_failed_result.msg | default('unknown error') | trim }}"

    - name: Build the tool
      ansible.builtin.include_tasks: "build_{{ tools_tool.name }}.yml"

- name: Describe the change
  ansible.builtin.debug:
    msg: "Would install {{ tools_tool.name }} {{ tools_tool.version }} in {{ tools_dir }}."
  changed_when: true
  when: ansible_check_mode
