---
# The roles run these tools and docker as commands. The modules of community.docker and kubernetes.core take a second
# or two for each task, ignore the current Docker context, reject Helm 4, and add 350 MB to .venv.
- name: Install each missing tool
  ansible.builtin.include_tasks: install.yml
  loop: "{{ lab.tools }}"
  loop_control: {loop_var: tools_tool, label: "{{ tools_tool.name }}"}
