---
# A run can fail or be killed before it has collected logs. The previous verdict must not look like its own.
- name: Remove the link that an earlier run has hidden
  ansible.builtin.file:
    path: "{{ logs_artifacts_dir }}/.latest"
    state: absent
  changed_when: false  # the step that collects the logs reports the change
  when: (logs_artifacts_dir ~ '/latest') is link and (logs_artifacts_dir ~ '/.latest') is link

- name: Hide the link to the previous run  # no module renames a file
  ansible.builtin.command:
    argv: [mv, latest, .latest]
    chdir: "{{ logs_artifacts_dir }}"
  changed_when: false
  when: (logs_artifacts_dir ~ '/latest') is link
