---
# The `lab` callback plugin streams each line of this file. With another plugin, the output is the task's result.
experiment_output: "{{ lookup('ansible.builtin.env', 'LAB_PROGRESS') or '/dev/stdout' }}"
experiment_report_file: "{{ (lab.root ~ '/artifacts/latest/report.html') | relpath | quote }}"
