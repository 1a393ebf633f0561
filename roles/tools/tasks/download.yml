---
# Downloads `tools_release` to `tools_file`, if it has the pinned checksum. vars/main.yml defines both.
- name: Download with Python or curl
  block:
    - name: Download {{ tools_tool.name }}
      ansible.builtin.get_url:
        url: "{{ tools_release }}"
        checksum: "sha256:{{ tools_tool.sha256[tools_platform] }}"
        dest: "{{ tools_file }}"
        mode: "{{ tools_file_mode }}"
        timeout: "{{ tools_download_timeout_s }}"
      register: tools_download
  rescue:
    - name: Give up on an error that curl would have too
      ansible.builtin.fail:
        msg: "{{ tools_download.msg | default('unknown error') }}"
      when: "'CERTIFICATE_VERIFY_FAILED' not in tools_download.msg | default('')"

    - name: Try curl, which uses the system's certificates
      ansible.builtin.include_tasks: curl.yml

- name: Unpack helm  # ansible.builtin.unarchive requires GNU tar, which macOS does not have
  ansible.builtin.command:  # noqa: command-instead-of-module
    argv:
      - tar
      - -xzf
      - "{{ tools_file }}"
      - --directory={{ tools_dir }}
      - --strip-components=1
      - "{{ tools_platform }}/helm"
  changed_when: true
  when: tools_tool.name == "helm"
