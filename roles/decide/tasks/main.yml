---
# Every playbook starts here. ../decisions/lab.py describes the dictionary `lab`.
- name: Check the settings, and decide what the step does  # noqa: var-naming[no-role-prefix]
  decide:
    step: "{{ decide_step }}"
  register: lab
  no_log: true  # the chart's values may hold secrets

- name: Keep what later steps must know  # noqa: var-naming[no-role-prefix]
  ansible.builtin.set_fact:
    lab_memory: "{{ lab.memory }}"  # an import that is skipped would overwrite `lab`

- name: Remove the previous run's result  # it must not look like this run's
  ansible.builtin.file:
    path: "{{ item }}"
    state: absent
  loop: "{{ lab.outdated_files }}"
  changed_when: false  # the step that replaces it reports the change

- name: Say where the step acts
  ansible.builtin.debug:
    msg: "{{ lab.notes }}"
  when: lab.notes | length > 0
  vars:
    lab_show_at_once: true

- name: Refuse the step
  ansible.builtin.fail:
    msg: "{{ lab.refusal }}"
  when: lab.refusal != ""

- name: Say what the step would change
  ansible.builtin.debug:
    msg: "{{ lab.changes }}"
  changed_when: true
  when: ansible_check_mode and lab.changes | length > 0

- name: Skip the other roles
  ansible.builtin.meta: end_host
  when: ansible_check_mode or lab is skipped
