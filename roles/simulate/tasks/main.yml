---
- name: Run the safety tests
  ansible.builtin.command:
    argv: "{{ [ansible_playbook_python, '-m', 'raftlab', 'safety', '--json', lab.raft] | select }}"
  register: simulate_output
  changed_when: false
  failed_when: false

- name: Store the result for the verdict
  ansible.builtin.set_fact:
    simulate_result: "{{ simulate_output.stdout | simulate_result(simulate_output.stderr) }}"

- name: Show the result  # now, because a broken Raft may end the run before the verdict
  ansible.builtin.debug:
    msg: "{{ simulate_result.summary.splitlines() }}"

- name: Report the failure  # noqa: ignore-errors
  ansible.builtin.fail:
    msg: The safety tests did not pass.
  when: (simulate_result.violations + simulate_result.missing) | length > 0
  ignore_errors: "{{ lab.defers_failure }}"  # the step still counts as failed
