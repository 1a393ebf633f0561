---
- name: Read the versions of the tools
  ansible.builtin.command:
    argv: "{{ tools_version_commands[item.name] }}"
  loop: "{{ tools_wanted | selectattr('name', 'in', tools_only) }}"
  loop_control:
    label: "{{ item.name }}"
  register: tools_versions
  changed_when: false
  failed_when: false
  check_mode: false

- name: Install missing tools
  ansible.builtin.include_tasks: fetch.yml
  loop: "{{ tools_versions.results }}"
  loop_control:
    loop_var: tools_version
    label: "{{ tools_version.item.name }}"
  vars:
    tools_tool: "{{ tools_version.item }}"
    tools_found: >-
      {{ tools_version.stdout | default('') | regex_search('[0-9]+[.][0-9]+[.][0-9]+') | default('0', true) }}
  when: tools_found is version(tools_tool.at_least, '<') or tools_found is version(tools_tool.below, '>=')
