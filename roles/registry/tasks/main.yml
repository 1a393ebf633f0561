---
- name: Read the state of the registry
  ansible.builtin.command:
    argv: "{{ registry_inspect }}"
  register: registry_state
  changed_when: false
  failed_when: false
  check_mode: false

- name: Start the registry
  when: registry_state.stdout != "true " ~ registry_checkout
  block:
    - name: Create and start the container
      ansible.builtin.include_tasks: start.yml
      when: not ansible_check_mode

    - name: Describe the change
      ansible.builtin.debug:
        msg: "Would start the registry {{ registry_name }} on port {{ registry_port }}."
      changed_when: true
      when: ansible_check_mode
