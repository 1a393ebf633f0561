---
# The roles run these tools and docker as commands. The modules of community.docker and kubernetes.core take a second
# or two for each task, ignore the current Docker context, reject Helm 4, and add 350 MB to .venv.
- name: Read the versions of the tools  # one line for each, even if it is missing
  ansible.builtin.shell:
    cmd: |
      {% for tool in tools_selected %}
      echo {{ tool.name }} $({{ tools_version_commands[tool.name] | map('quote') | join(' ') }})
      {% endfor %}
  register: tools_versions
  changed_when: false
  check_mode: false

- name: Install missing tools
  ansible.builtin.include_tasks: fetch.yml
  loop: "{{ tools_selected }}"
  loop_control:
    loop_var: tools_tool
    index_var: tools_index
    label: "{{ tools_tool.name }}"
  vars:
    tools_found: >-
      {{ tools_versions.stdout_lines[tools_index] | regex_search('[0-9]+[.][0-9]+[.][0-9]+') | default('0', true) }}
  when: tools_found is version(tools_tool.at_least, '<') or tools_found is version(tools_tool.below, '>=')
