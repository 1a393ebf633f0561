---
- name: Download Helm's archive
  ansible.builtin.get_url:
    url: "{{ tools_release }}"
    checksum: "sha256:{{ tools_tool.sha256[tools_platform] }}"
    dest: "{{ tools_dir }}/helm.tar.gz"
    mode: "0644"
    timeout: "{{ tools_download_timeout_s }}"
  vars:
    tools_release: https://get.helm.sh/helm-v{{ tools_tool.version }}-{{ tools_platform }}.tar.gz

- name: Unpack helm  # ansible.builtin.unarchive requires GNU tar, which macOS does not have
  ansible.builtin.command:  # noqa: command-instead-of-module
    argv:
      - tar
      - -xzf
      - "{{ tools_dir }}/helm.tar.gz"
      - --directory={{ tools_dir }}
      - --strip-components=1
      - "{{ tools_platform }}/helm"
  changed_when: true
