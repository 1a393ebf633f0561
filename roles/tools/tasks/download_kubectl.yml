---
- name: Download kubectl
  ansible.builtin.get_url:
    url: "{{ tools_release }}"
    checksum: "sha256:{{ tools_tool.sha256[tools_platform] }}"
    dest: "{{ tools_dir }}/kubectl"
    mode: "0755"
    timeout: "{{ tools_download_timeout_s }}"
  vars:
    tools_release: >-
      https://dl.k8s.io/release/v{{ tools_tool.version }}/bin/{{ tools_platform | replace('-', '/') }}/kubectl
