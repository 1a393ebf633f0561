---
# Installs one tool. `tools_tool` is its entry in tools_wanted, `tools_found` the unsuitable version on PATH.
- name: Create the tools directory
  ansible.builtin.file:
    path: "{{ tools_dir }}"
    state: directory
    mode: "0755"

- name: Detect the operating system and the processor
  ansible.builtin.setup:
    gather_subset: ["!all", "!min", "platform"]
  when: ansible_facts.system is not defined

- name: Download or build the tool
  when: not ansible_check_mode
  block:
    - name: Download the release
      ansible.builtin.include_tasks: download.yml
  rescue:
    - name: Keep the error of the download
      ansible.builtin.set_fact:
        tools_download_error: "{{ ansible_failed_result.msg | default('unknown error') | trim }}"
        tools_conda_result: {}

    - name: Look for a client of conda-forge
      ansible.builtin.shell:
        cmd: command -v micromamba || command -v mamba || command -v conda
      register: tools_conda_search
      changed_when: false
      failed_when: false
      when: tools_tool.name == "helm"

    - name: Try conda-forge
      ansible.builtin.include_tasks: conda_helm.yml
      vars:
        tools_conda: "{{ tools_conda_search.stdout }}"
      when: tools_conda_search.stdout | default("") != ""

    - name: Compile the tool
      ansible.builtin.include_tasks: compile.yml
      when: tools_compile and tools_conda_result is not changed

    - name: Report the missing tool
      ansible.builtin.debug:
        msg: >-
          Could not install {{ tools_tool.name }}: the download failed ({{ tools_download_error }}).
          {{ tools_conda_result.stderr | default('', true) }}
      when: not tools_compile and tools_conda_result is not changed

- name: Describe the change
  ansible.builtin.debug:
    msg: "Would install {{ tools_tool.name }} {{ tools_tool.version }} in {{ tools_dir }}."
  changed_when: true
  when: ansible_check_mode
