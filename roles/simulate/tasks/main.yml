---
- name: Run the safety tests
  ansible.builtin.command:
    argv: "{{ [ansible_playbook_python, '-m', 'raftlab', 'safety', '--json'] + simulate_files }}"
    chdir: "{{ simulate_source_dir }}"
  register: simulate_output
  changed_when: false
  failed_when: false
  vars:
    simulate_files: "{{ [simulate_raft | realpath] if simulate_raft else [] }}"

- name: Store the result
  ansible.builtin.set_fact:
    simulate_result: "{{ simulate_found }}"
    simulate_has_failed: "{{ (simulate_found.violations + simulate_found.missing) | length > 0 }}"
  vars:
    simulate_found: "{{ simulate_output.stdout | simulate_result(simulate_output.stderr) }}"

- name: Show the result  # now, because a broken Raft may end the run before the verdict
  ansible.builtin.debug:
    msg: "{{ simulate_result.summary }}"

- name: Report the failure  # noqa: ignore-errors
  ansible.builtin.fail:
    msg: The safety tests did not pass.
  when: simulate_has_failed
  ignore_errors: "{{ not simulate_fail_now | bool }}"  # the step still counts as failed
