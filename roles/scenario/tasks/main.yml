---
- name: Check that the nodes are available
  ansible.builtin.include_tasks:
    file: "check_{{ 'local' if scenario_platform == 'local' else 'kubernetes' }}.yml"

- name: Run the client and handle errors
  block:
    - name: Run the client
      ansible.builtin.include_tasks:
        file: "{{ 'local' if scenario_platform == 'local' else 'kubernetes' }}.yml"
  rescue:
    - name: Store the error
      ansible.builtin.set_fact:
        scenario_output: ""
        scenario_failure: >-
          The client did not run:
          {{ ansible_failed_result.stderr | default(ansible_failed_result.msg, true) | default('no response') | trim }}

- name: Show the client's steps  # or the end of its log after a failure
  ansible.builtin.debug:
    msg: "{{ scenario_end if scenario_failure else scenario_steps }}"
  vars:
    scenario_end: "{{ scenario_output.splitlines()[-(scenario_lines_shown | int) :] | join('\n') }}"
    scenario_steps: |-
      {% for title, duration in scenario_output | regex_findall('(?ms)^Step (\d+: [^\n]+)$.*?^    ok \(([^)]+)\)$') %}
      {{ '%-52s %8s' | format(title, duration) }}
      {% endfor %}

- name: Run the fault scenario
  ansible.builtin.import_tasks: faults.yml
  when: scenario_failure == ""

- name: Report the error
  ansible.builtin.fail:
    msg: "{{ scenario_failure }}"
  when: scenario_fail_now | bool and scenario_failure | length > 0
