---
- name: Set this run's directory  # once, because its name is the current time
  ansible.builtin.set_fact:
    logs_dir: "{{ logs_artifacts_dir }}/{{ logs_run_id }}"

- name: Hide the previous run's result  # a mere collection tests nothing, so its failure does not outdate that result
  ansible.builtin.import_tasks: hide_latest.yml
  when: logs_run_client | bool

- name: Check that the directory is unused
  ansible.builtin.import_tasks: check.yml

- name: Collect the logs of local nodes
  ansible.builtin.include_tasks: local.yml
  when: logs_platform == "local"

- name: Collect the logs of the release
  ansible.builtin.include_tasks: kubernetes.yml
  when: logs_platform != "local"

- name: Save the chart's values for repeating the run
  ansible.builtin.copy:
    content: "{{ logs_chart_values | to_json }}"
    dest: "{{ logs_values_file }}"
    mode: "0600"
  when: logs_chart_values is mapping

- name: Record the request, and the result of the safety tests
  ansible.builtin.copy:
    content: "{{ item.value }}\n"
    dest: "{{ logs_dir }}/{{ item.key }}"
    mode: u+rw
  loop: "{{ logs_records | dict2items | selectattr('value') }}"
  loop_control: {label: "{{ item.key }}"}
  vars:
    logs_records:
      repeat.txt: "{{ logs_repeat }}"
      request.json: "{{ logs_request | to_json if logs_request else '' }}"
      safety-tests.json: "{{ logs_safety_tests | to_json if logs_safety_tests else '' }}"

- name: Link the newest run
  ansible.builtin.file:
    src: "{{ logs_dir | basename }}"
    dest: "{{ logs_artifacts_dir }}/latest"
    state: link
    force: true
    follow: false

- name: Show the directory
  ansible.builtin.debug:
    msg: "{{ logs_dir | relpath }}"
