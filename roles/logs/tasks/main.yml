---
- name: Set this run's directory  # once, because its name is the current time
  ansible.builtin.set_fact:
    logs_dir: "{{ logs_artifacts_dir }}/{{ logs_run_id }}"

- name: Check that the directory is unused
  ansible.builtin.include_tasks:
    file: check.yml

- name: Check that there are logs  # first, so that an error does not leave an empty directory
  ansible.builtin.include_tasks:
    file: "check_{{ 'local' if logs_platform == 'local' else 'kubernetes' }}.yml"

- name: Create the directory, and record the command that repeats the run
  ansible.builtin.shell:
    cmd: |
      mkdir -p {{ logs_dir | quote }}/cluster &&
      echo {{ logs_repeat | quote }} > {{ logs_dir | quote }}/repeat.txt
  changed_when: true

- name: Collect the logs
  ansible.builtin.include_tasks:
    file: "{{ 'local' if logs_platform == 'local' else 'kubernetes' }}.yml"

- name: Link the newest run
  ansible.builtin.file:
    src: "{{ logs_dir | basename }}"
    dest: "{{ logs_artifacts_dir }}/latest"
    state: link

- name: Show the directory
  ansible.builtin.debug:
    msg: "{{ logs_dir | relpath }}"
