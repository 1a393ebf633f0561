---
# `go install` cannot install kubectl's upstream module. The module in files/kubectl wraps the same command.
- name: Build kubectl from its library
  ansible.builtin.command:
    argv:
      - go
      - -C
      - "{{ role_path }}/files/kubectl"
      - build
      - -ldflags=-X k8s.io/component-base/version.gitVersion=v{{ tools_tool.version }}
      - -o
      - "{{ tools_dir }}/kubectl"
      - .
  changed_when: true
