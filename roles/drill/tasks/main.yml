---
- name: Start the drill
  ansible.builtin.command:
    argv:
      - "{{ ansible_playbook_python }}"
      - -m
      - raftlab
      - drill
      - start
      - "{{ lab.drill }}"
      - --on={{ 'local' if lab.platform == 'local' else 'kubernetes' }}
      - --dir={{ (lab.build_dir ~ '/drill') | relpath }}
    chdir: "{{ lab.users_dir }}"
  register: drill_start
  changed_when: true
  failed_when: false

- name: Check that the drill was set up
  ansible.builtin.assert:
    that: drill_start.rc == 0
    fail_msg: "{{ drill_start.stderr | trim }}"
    quiet: true

- name: Show what an operator sees
  ansible.builtin.debug:
    msg: "{{ drill_start.stdout_lines }}"
