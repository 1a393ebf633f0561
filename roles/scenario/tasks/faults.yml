---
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

- name: Show the situations that the faults caused
  ansible.builtin.debug:
    msg: |-
      Situations caused by injected faults:
      {{ scenario_faults.stdout }}
      {% if scenario_platform != 'local' %}
      A killed node restarts inside its container, so Kubernetes does not count a restart. See:
      kubectl logs POD -n {{ scenario_namespace }} | grep node_started
      {% endif %}

- name: Store the error
  ansible.builtin.set_fact:
    scenario_failure: "{{ '' if scenario_faults.rc == 0 else scenario_reason }}"
  vars:
    scenario_reason: "The nodes did not pass the fault scenario. {{ scenario_faults.stderr | split | join(' ') }}"
