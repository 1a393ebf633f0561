---
- name: Check that the local nodes are available
  ansible.builtin.include_tasks: check_local.yml
  when: scenario_platform == "local" and not scenario_new_cluster

- name: Check that the release is available
  ansible.builtin.include_tasks: check_kubernetes.yml
  when: scenario_platform != "local" and not scenario_new_cluster

- name: Remove the previous run's client  # the chart creates a new pod if neither exists
  ansible.builtin.command:
    argv: "{{ scenario_kubectl + ['delete', 'pods,services', scenario_selector, '--timeout=120s'] }}"
  register: scenario_removed
  changed_when: "'deleted' in scenario_removed.stdout"
  when: scenario_platform != "local"
  vars:
    scenario_selector: --selector=app.kubernetes.io/instance={{ scenario_release }},app.kubernetes.io/component=client

- name: Remove the previous run's client output
  ansible.builtin.file:
    path: "{{ scenario_local_dir }}/{{ item }}"
    state: absent
  loop: [client.log, history.jsonl]
  when: scenario_platform == "local" and not scenario_new_cluster

- name: Inject faults
  ansible.builtin.command:
    argv: "{{ [ansible_playbook_python, '-m', 'raftlab.fault_scenario'] + scenario_options | select }}"
    chdir: "{{ scenario_source_dir }}"
  environment:
    COLUMNS: "78"  # the output is indented
  register: scenario_faults
  changed_when: true
  failed_when: false
  vars:
    scenario_options:
      - "{{ '--dir=' ~ scenario_local_dir if scenario_platform == 'local' else '--context=' ~ scenario_context }}"
      - --namespace={{ scenario_namespace }}
      - --release={{ scenario_release }}
      - "{{ '--new-cluster' if scenario_new_cluster else '' }}"
      - "{{ '--proofs' if ansible_verbosity > 0 else '' }}"

- name: Show the situations that the faults caused
  ansible.builtin.debug:
    msg: "{{ scenario_faults.stdout }}"
  when: scenario_faults.stdout != ""

- name: Store the result
  ansible.builtin.set_fact:
    scenario_failure: "{{ '' if scenario_faults.rc == 0 else scenario_reason }}"
    # On a broken cluster, the client would only wait for its timeouts.
    scenario_goes_on: >-
      {{ scenario_faults.rc == 0 or (scenario_faults.rc != scenario_broken_rc and not scenario_fail_now | bool) }}
  vars:
    scenario_reason: "The nodes did not pass the fault scenario. {{ scenario_faults.stderr | split | join(' ') }}"

- name: Report the error  # noqa: ignore-errors
  ansible.builtin.fail:
    msg: "{{ scenario_failure }}"
  when: scenario_faults.rc != 0
  ignore_errors: "{{ not scenario_fail_now | bool }}"  # the step still counts as failed
