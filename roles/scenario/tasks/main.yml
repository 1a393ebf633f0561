---
- name: Run the fault scenario  # first, because deleting the pods also deletes the log lines of the client's writes
  ansible.builtin.import_tasks: faults.yml

- name: Run the client
  ansible.builtin.import_tasks: client.yml
  when: scenario_goes_on
