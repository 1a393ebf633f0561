---
- name: Check the platform
  ansible.builtin.assert:
    that: drill_platform != "kubernetes"
    fail_msg: >-
      lab_platform kubernetes: drills delete volumes, so they run only in the lab's own cluster on kind, or as local
      processes. Use LAB_PLATFORM=kind or LAB_PLATFORM=local.
    quiet: true

- name: Start the drill
  ansible.builtin.command:
    argv:
      - "{{ ansible_playbook_python }}"
      - -m
      - raftlab
      - drill
      - start
      - "{{ drill_name }}"
      - --on={{ 'local' if drill_platform == 'local' else 'kubernetes' }}
      - --dir={{ (drill_source_dir ~ '/build/drill') | relpath }}
    chdir: "{{ '.' | realpath }}"  # the user's directory, to which the printed paths are relative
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
    msg: "{{ drill_start.stdout | trim }}"
