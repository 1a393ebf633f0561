---
- name: Run the client and handle errors
  block:
    - name: Run the client in a pod, or as a local process  # each sets scenario_client
      ansible.builtin.include_tasks:
        file: "{{ 'local' if lab.platform == 'local' else 'kubernetes' }}.yml"

    - name: Show the client's result  # or the end of its log after a failure
      ansible.builtin.debug:
        msg: "{{ scenario_client.stdout_lines[-scenario_lines_shown:] }}"

    - name: Add the client's error
      ansible.builtin.set_fact:
        scenario_failure: "{{ (scenario_failure ~ ' ' ~ (scenario_client.stderr or scenario_exit)) | trim }}"
      when: scenario_client.rc != 0
      vars:
        scenario_exit: The client failed with exit code {{ scenario_client.rc }}. Its whole output is in client.log.
  rescue:
    - name: Add the error of the client's start
      ansible.builtin.set_fact:
        scenario_failure: "{{ (scenario_failure ~ ' The client did not run: ' ~ scenario_error) | trim }}"
      vars:
        scenario_error: "{{ ansible_failed_result.stderr | default(ansible_failed_result.msg, true) }}"
