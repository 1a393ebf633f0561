---
tools_selected: "{{ tools_wanted | selectattr('name', 'in', tools_only) }}"

# The download of `tools_tool`
tools_platform: >-
  {{ ansible_facts.system | lower }}-{{
  {'x86_64': 'amd64', 'aarch64': 'arm64'}[ansible_facts.architecture] | default(ansible_facts.architecture) }}
tools_releases:
  kind: https://github.com/kubernetes-sigs/kind/releases/download/v{{ tools_tool.version }}/kind-{{ tools_platform }}
  helm: https://get.helm.sh/helm-v{{ tools_tool.version }}-{{ tools_platform }}.tar.gz
  kubectl: https://dl.k8s.io/release/v{{ tools_tool.version }}/bin/{{ tools_platform | replace('-', '/') }}/kubectl
tools_release: "{{ tools_releases[tools_tool.name] }}"
tools_file: "{{ tools_dir }}/{{ 'helm.tar.gz' if tools_tool.name == 'helm' else tools_tool.name }}"
tools_file_mode: "{{ '0644' if tools_tool.name == 'helm' else '0755' }}"
