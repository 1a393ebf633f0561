---
- name: Download kind
  ansible.builtin.get_url:
    url: "{{ tools_release }}"
    checksum: "sha256:{{ tools_tool.sha256[tools_platform] }}"
    dest: "{{ tools_dir }}/kind"
    mode: "0755"
    timeout: "{{ tools_download_timeout_s }}"
  vars:
    tools_release: >-
      https://github.com/kubernetes-sigs/kind/releases/download/v{{ tools_tool.version }}/kind-{{ tools_platform }}
