---
- name: Check the logs and write the report
  ansible.builtin.command:
    argv:
      - "{{ ansible_playbook_python }}"
      - -m
      - raftlab
      - report
      - --verdict={{ 'brief' if validate_summarizes_pass | default(false) else 'full' }}
      - "{{ validate_dir }}"
    chdir: "{{ '.' | realpath }}"  # the user's directory, to which the printed paths are relative
  environment:
    COLUMNS: "78"  # the output is indented
  register: validate_verdict
  changed_when: true
  failed_when: false

- name: Show the result
  ansible.builtin.debug:
    msg: "{{ [validate_verdict.stdout, validate_verdict.stderr] | select | join('\n') }}"

- name: Check that every step passed  # the verdict includes the safety tests, from safety-tests.json
  ansible.builtin.assert:
    that:
      - validate_verdict.rc == 0
      - validate_failure_before == ""
    fail_msg: |-
      {{ validate_diagnosis or validate_failure_before or validate_reason }}
      To see the whole run, open {{ validate_report_file | quote }} in a browser.
    quiet: true
  vars:
    validate_reason: >-
      {{ 'The check ended with an error.' if validate_verdict.stderr else 'The logs did not pass all checks.' }}
    validate_diagnosis_file: "{{ validate_dir | realpath }}/diagnosis.txt"
    validate_diagnosis: >-
      {{ lookup('ansible.builtin.file', validate_diagnosis_file) if validate_diagnosis_file is file else '' }}
