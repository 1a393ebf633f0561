---
- name: Set this run's directory  # once, because its name is the current time
  ansible.builtin.set_fact:
    logs_dir: "{{ logs_artifacts_dir }}/{{ logs_run_id }}"

- name: Hide the previous run's result
  ansible.builtin.import_tasks: hide_latest.yml

- name: Check that the directory is unused
  ansible.builtin.import_tasks: check.yml

- name: Collect the logs of local nodes
  ansible.builtin.include_tasks: local.yml
  when: logs_platform == "local"

- name: Collect the logs of the release
  ansible.builtin.include_tasks: kubernetes.yml
  when: logs_platform != "local"

- name: Record what was asked, how to repeat it, and the result of the safety tests  # `copy` takes a second per file
  ansible.builtin.command:
    argv: [tee, "{{ logs_dir }}/{{ item.file }}"]
    stdin: "{{ item.text }}"
  loop:
    - {file: repeat.txt, text: "{{ logs_repeat }}"}
    - {file: request.json, text: "{{ logs_request | to_json if logs_request else '' }}"}
    - {file: safety-tests.json, text: "{{ logs_safety_tests | to_json if logs_safety_tests else '' }}"}
  loop_control:
    label: "{{ item.file }}"
  changed_when: true
  when: item.text != ""

- name: Save the chart's values for repeating the run
  ansible.builtin.copy:
    content: "{{ logs_chart_values | to_json }}"
    dest: "{{ logs_values_file }}"
    mode: "0600"
  when: logs_chart_values is mapping

- name: Link the newest run
  ansible.builtin.file:
    src: "{{ logs_dir | basename }}"
    dest: "{{ logs_artifacts_dir }}/latest"
    state: link

- name: Show the directory
  ansible.builtin.debug:
    msg: "{{ logs_dir | relpath }}"
