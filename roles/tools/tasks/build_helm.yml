---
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
