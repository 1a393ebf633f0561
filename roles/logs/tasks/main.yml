---
- name: Set this run's directory  # once, because its name is the current time
  ansible.builtin.set_fact:
    logs_dir: "{{ logs_artifacts_dir }}/{{ logs_run_id }}"

- name: Check that the directory is unused
  ansible.builtin.import_tasks: check.yml

- name: Collect the logs of local nodes
  ansible.builtin.import_tasks: local.yml
  when: logs_platform == "local"

- name: Collect the logs of the release
  ansible.builtin.import_tasks: kubernetes.yml
  when: logs_platform != "local"

- name: Record the command that repeats the run
  ansible.builtin.copy:
    content: "{{ logs_repeat }}\n"
    dest: "{{ logs_dir }}/repeat.txt"
    mode: "0644"
  when: logs_repeat != ""

- name: Record the result of the safety tests
  ansible.builtin.copy:
    content: "{{ logs_safety_tests | to_json }}\n"
    dest: "{{ logs_dir }}/safety-tests.json"
    mode: "0644"
  when: logs_safety_tests | length > 0

- name: Link the newest run
  ansible.builtin.file:
    src: "{{ logs_dir | basename }}"
    dest: "{{ logs_artifacts_dir }}/latest"
    state: link

- name: Show the directory
  ansible.builtin.debug:
    msg: "{{ logs_dir | relpath }}"
