---
- name: Check that the run's name is unused
  ansible.builtin.assert:
    that: logs_run_dir is not exists
    fail_msg: >-
      lab_run_id: {{ logs_run_dir }} already exists from an earlier run. Choose another name, or omit lab_run_id.
    quiet: true
  vars:
    logs_run_dir: "{{ logs_artifacts_dir }}/{{ logs_run_id }}"
