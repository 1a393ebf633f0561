---
# The `lab` callback plugin streams each line of this file. With another plugin, the output is the task's result.
experiment_output: "{{ lookup('ansible.builtin.env', 'LAB_PROGRESS') or '/dev/stdout' }}"
experiment_report_file: "{{ (experiment_source_dir ~ '/artifacts/latest/report.html') | relpath | quote }}"

experiment_request:  # for filter_plugins/experiment_filters.py
  platform: "{{ experiment_platform }}"
  context: "{{ experiment_context }}"
  namespace: "{{ experiment_namespace }}"
  release: "{{ experiment_release_name }}"
  server: "{{ experiment_server }}"
  registry: "{{ experiment_registry }}"
  time_limit: "{{ experiment_time_limit }}"
