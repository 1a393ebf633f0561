---
tools_release: "{{ tools_releases[tools_tool.name] }}"
tools_releases:
  kind: >-
    https://github.com/kubernetes-sigs/kind/releases/download/v{{ tools_tool.version }}/kind-{{ tools_tool.platform }}
  helm: https://get.helm.sh/helm-v{{ tools_tool.version }}-{{ tools_tool.platform }}.tar.gz
  kubectl: https://dl.k8s.io/release/v{{ tools_tool.version }}/bin/{{ tools_tool.platform | replace('-', '/') }}/kubectl
