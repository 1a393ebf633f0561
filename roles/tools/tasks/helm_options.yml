---
# Helm 4 overrides changes made with kubectl only with --force-conflicts. For a release installed by Helm 3, it must
# also be told to use server-side apply.
- name: Select the options for an upgrade with this version of Helm
  ansible.builtin.shell:
    cmd: case $(helm version --short) in v4*) echo --server-side=true --force-conflicts ;; esac
  register: tools_helm_options
  changed_when: false
  check_mode: false
