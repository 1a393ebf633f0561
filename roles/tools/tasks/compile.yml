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

- name: Build kind from its module
  ansible.builtin.command:
    argv: [go, install, "sigs.k8s.io/kind@v{{ tools_tool.version }}"]
  environment:
    GOBIN: "{{ tools_dir }}"
  changed_when: true
  when: tools_tool.name == "kind"

# Helm compares a chart's kubeVersion with the Kubernetes version set here, as in its official releases.
- name: Build helm from its module
  ansible.builtin.command:
    argv:
      - go
      - install
      - >-
        -ldflags=-X helm.sh/helm/v3/internal/version.version=v{{ tools_tool.version }}
        -X helm.sh/helm/v3/pkg/chartutil.k8sVersionMajor=1
        -X helm.sh/helm/v3/pkg/chartutil.k8sVersionMinor=37
        -X helm.sh/helm/v3/pkg/lint/rules.k8sVersionMajor=1
        -X helm.sh/helm/v3/pkg/lint/rules.k8sVersionMinor=37
      - helm.sh/helm/v3/cmd/helm@v{{ tools_tool.version }}
  environment:
    GOBIN: "{{ tools_dir }}"
  changed_when: true
  when: tools_tool.name == "helm"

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
  when: tools_tool.name == "kubectl"
