---
- name: Run the fault scenario  # first, so that `kubectl logs` still shows the client's writes afterward
  ansible.builtin.import_tasks: faults.yml

- name: Run the client
  ansible.builtin.import_tasks: client.yml
  when: scenario_goes_on
