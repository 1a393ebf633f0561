---
- name: Check the logs and write the report
  ansible.builtin.command:
    argv:
      - "{{ ansible_playbook_python }}"
      - -m
      - raftlab
      - report
      - --verdict={{ 'brief' if validate_ends_the_lab and ansible_verbosity == 0 else 'full' }}
      - "{{ lab.logs_dir }}"
    chdir: "{{ lab.users_dir }}"
  environment:
    COLUMNS: "78"  # the output is indented
  register: validate_verdict
  changed_when: true
  failed_when: false

- name: Show the result
  ansible.builtin.debug:
    msg: "{{ validate_verdict.stdout_lines + validate_verdict.stderr_lines }}"

- name: Check that every step passed  # the verdict includes the safety tests, from safety-tests.json
  ansible.builtin.assert:
    that:
      - validate_verdict.rc == 0
      - lab.earlier_failure == ""
    fail_msg: |-
      {{ validate_diagnosis or lab.earlier_failure or validate_reason }}
      To see the whole run, open {{ (lab.logs_dir ~ '/report.html') | relpath | quote }} in a browser.
    quiet: true
  vars:
    validate_reason: >-
      {{ 'The check ended with an error.' if validate_verdict.stderr else 'The logs did not pass all checks.' }}
    validate_diagnosis_file: "{{ lab.logs_dir }}/diagnosis.txt"
    validate_diagnosis: >-
      {{ lookup('ansible.builtin.file', validate_diagnosis_file) if validate_diagnosis_file is file else '' }}

- name: Show the next steps
  ansible.builtin.debug:
    msg: "{{ lab | validate_next_steps }}"
  when: validate_ends_the_lab

- name: Record the pass  # lets a converging run skip the tests
  ansible.builtin.copy:
    content: "{{ item.value }}"
    dest: "{{ item.key }}"
    mode: u+rw
  loop: "{{ lab.records | dict2items }}"
