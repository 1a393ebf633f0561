---
- name: Run the client and handle errors
  block:
    - name: Run the client as a local process
      ansible.builtin.include_tasks: local.yml
      when: scenario_platform == "local"

    - name: Run the client in a pod
      ansible.builtin.include_tasks: kubernetes.yml
      when: scenario_platform != "local"
  rescue:
    - name: Store the error
      ansible.builtin.set_fact:
        scenario_output: ""
        scenario_client_failure: >-
          The client did not run:
          {{ ansible_failed_result.stderr | default(ansible_failed_result.msg, true) | default('no response') | trim }}

- name: Show the client's result  # or the end of its log after a failure
  ansible.builtin.debug:
    msg: "{{ scenario_end if scenario_client_failure else scenario_output }}"
  vars:
    scenario_end: "{{ scenario_output.splitlines()[-(scenario_lines_shown | int) :] | join('\n') }}"

- name: Add the client's error
  ansible.builtin.set_fact:
    scenario_failure: "{{ [scenario_failure, scenario_client_failure] | select | join(' ') }}"

- name: Report the error  # noqa: ignore-errors
  ansible.builtin.fail:
    msg: "{{ scenario_client_failure }}"
  when: scenario_client_failure != ""
  ignore_errors: "{{ not scenario_fail_now | bool }}"  # the step still counts as failed
