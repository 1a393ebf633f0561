---
# conda-forge lacks some releases, so any suitable one with the pinned major version will do.
- name: Install helm from conda-forge
  ansible.builtin.command:
    argv:
      - "{{ tools_conda }}"
      - create
      - --yes
      - --quiet
      - --prefix={{ tools_dir }}/conda-helm
      - --override-channels
      - --channel=conda-forge
      - kubernetes-helm>={{ tools_tool.at_least }},<{{ tools_tool.version.split('.') | first | int + 1 }}
  register: tools_conda_result
  changed_when: tools_conda_result.rc == 0
  failed_when: false

- name: Link helm into the tools directory
  ansible.builtin.file:
    src: conda-helm/bin/helm
    dest: "{{ tools_dir }}/helm"
    state: link
    force: true
    follow: false
  when: tools_conda_result.rc == 0
