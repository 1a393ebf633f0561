---
- name: Check the logs
  ansible.builtin.command:
    argv: ["{{ ansible_playbook_python }}", -m, raftlab, verify, "{{ validate_dir }}"]
    chdir: "{{ validate_source_dir }}"
  environment:
    COLUMNS: "78"  # the output is indented
  register: validate_verdict
  changed_when: true
  failed_when: false

- name: Show the result
  ansible.builtin.debug:
    msg: "{{ validate_details | validate_summary if validate_is_summarized else validate_details }}"
  vars:
    validate_details: "{{ [validate_verdict.stdout, validate_verdict.stderr] | select | join('\n') }}"
    validate_is_summarized: "{{ validate_summarizes_pass | default(false) and validate_verdict.rc == 0 }}"

- name: Write the report
  ansible.builtin.command:
    argv: ["{{ ansible_playbook_python }}", -m, raftlab, report, "{{ validate_dir }}"]
    chdir: "{{ validate_source_dir }}"
  changed_when: true
  when: validate_verdict.rc != validate_unreadable_rc

- name: Check that every step passed
  ansible.builtin.assert:
    that:
      - validate_verdict.rc == 0
      - validate_failure_before == ""
    fail_msg: |-
      {{ validate_diagnosis or validate_failure_before or 'The logs did not pass all checks.' }}
      To see the whole run, open {{ validate_report_file }} in a browser.
    quiet: true
  vars:
    validate_diagnosis_file: "{{ validate_dir | realpath }}/diagnosis.txt"
    validate_diagnosis: >-
      {{ lookup('ansible.builtin.file', validate_diagnosis_file) if validate_diagnosis_file is file else '' }}
