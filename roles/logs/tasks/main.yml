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

# One script, because `copy` takes a second per file. It is on stdin, because an argument has a size limit.
- name: Record the request and the result of the safety tests, and link the newest run
  ansible.builtin.command:
    argv: [sh, -e]
    stdin: |
      {% for file, text in logs_records.items() if text %}
      printf '%s\n' {{ text | quote }} > {{ logs_dir | quote }}/{{ file }}
      {% endfor %}
      rm -f {{ logs_artifacts_dir | quote }}/latest
      ln -s {{ logs_dir | basename | quote }} {{ logs_artifacts_dir | quote }}/latest
  changed_when: true
  vars:
    logs_records:
      repeat.txt: "{{ logs_repeat }}"
      request.json: "{{ logs_request | to_json if logs_request else '' }}"
      safety-tests.json: "{{ logs_safety_tests | to_json if logs_safety_tests else '' }}"

- name: Show the directory
  ansible.builtin.debug:
    msg: "{{ logs_dir | relpath }}"
