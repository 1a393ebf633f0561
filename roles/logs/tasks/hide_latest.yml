---
# A run can fail or be killed before it has collected logs. The previous verdict must not look like its own.
- name: Hide the link to the previous run
  ansible.builtin.shell:
    cmd: rm -f .latest && mv latest .latest
    chdir: "{{ logs_artifacts_dir }}"
  changed_when: false  # the step that collects the logs reports the change
  when: (logs_artifacts_dir ~ '/latest') is link
