---
- name: Create the tools directory
  ansible.builtin.file:
    path: "{{ lab.tools_dir }}"
    state: directory
    mode: "0755"

- name: Download the release that has the pinned checksum
  block:
    - name: Download {{ tools_tool.name }}
      ansible.builtin.get_url:
        url: "{{ tools_release }}"
        checksum: "sha256:{{ tools_tool.sha256 }}"
        dest: "{{ lab.tools_dir }}/{{ 'helm.tar.gz' if tools_tool.name == 'helm' else tools_tool.name }}"
        mode: "0755"
        timeout: 30
      environment:
        # On macOS, python.org's Python comes without certificates, and this file has the system's.
        SSL_CERT_FILE: "{{ lookup('ansible.builtin.env', 'SSL_CERT_FILE') or '/etc/ssl/cert.pem' }}"
  rescue:
    - name: Report the error
      ansible.builtin.fail:
        msg: >-
          {{ tools_tool.name }} is missing or has an unsuitable version, and its download failed
          ({{ ansible_failed_result.msg }}). Put {{ tools_tool.name }} {{ tools_tool.version }} on PATH.
          If your network has its own certificate authority, you can set SSL_CERT_FILE instead.

- name: Unpack helm  # ansible.builtin.unarchive requires GNU tar, which macOS does not have
  ansible.builtin.command:  # noqa: command-instead-of-module
    argv: [tar, -xzf, helm.tar.gz, --strip-components=1, "{{ tools_tool.platform }}/helm"]
    chdir: "{{ lab.tools_dir }}"
  changed_when: true
  when: tools_tool.name == "helm"
