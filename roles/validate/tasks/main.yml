---
- name: Check that there are logs
  ansible.builtin.assert:
    that: validate_dir is exists
    fail_msg: >-
      There is no {{ validate_dir | relpath }}, because no logs were collected since the last run began. Collect them
      with `ansible-playbook {{ lab_playbooks }}/collect_logs.yml`.
    quiet: true
  when: validate_dir | basename == "latest"

- name: Check the logs and write the report
  ansible.builtin.import_tasks: judge.yml
  vars:
    validate_summarizes_pass: "{{ ansible_verbosity == 0 }}"

- name: Show the next steps
  ansible.builtin.debug:
    msg: "{{ validate_lab | validate_next_steps }}"
  vars:
    validate_lab:
      platform: "{{ validate_platform }}"
      context: "{{ validate_context }}"
      namespace: "{{ validate_namespace }}"
      release: "{{ validate_release }}"
      nodes_run: "{{ validate_nodes_run | bool }}"
      folder: "{{ validate_dir }}"
      local_dir: "{{ validate_local_dir | relpath }}"
      report_file: "{{ validate_report_file }}"
      path_command: "{{ validate_path_command }}"
      destroy_command: "{{ validate_destroy_command }}"

- name: Record the pass  # lets a converging run skip the tests
  ansible.builtin.copy:
    content: "{{ validate_tested }}"
    dest: "{{ validate_pass_file }}"
    mode: u+rw
  when: validate_tested != ""
