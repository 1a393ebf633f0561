---
- name: Check the name of the namespace  # only the cluster would
  ansible.builtin.assert:
    that: raft_release_namespace | string is match('[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$')
    fail_msg: >-
      lab_namespace: expected up to 63 lowercase letters, digits and '-', found '{{ raft_release_namespace }}'.
    quiet: true

- name: Render the chart with your values
  ansible.builtin.command:
    argv: "{{ ['helm', 'template', raft_release_name, raft_release_chart] + raft_release_options }}"
    stdin: "{{ raft_release_chart_values | to_json }}"
  register: raft_release_rendered
  changed_when: false
  failed_when: false
  check_mode: false
  no_log: true  # the output has a cluster secret
  vars:
    raft_release_options:
      - --namespace={{ raft_release_namespace }}
      - --values=-
      - --set=client.enabled={{ raft_release_gets_client | default(false) | lower }}

- name: Check that the chart accepts the values
  ansible.builtin.assert:
    that: raft_release_rendered.rc == 0 or (ansible_check_mode and raft_release_lacks_helm)
    fail_msg: |-
      The chart cannot be installed with these settings, so nothing was changed. Check lab_chart_values and lab_release.
      {{ 'helm is not on PATH. Run `make tools`.' if raft_release_lacks_helm else raft_release_rendered.stderr }}
    quiet: true
  vars:
    raft_release_lacks_helm: "{{ raft_release_rendered.msg == 'Error executing command.' }}"

- name: Say that the values are unchecked
  ansible.builtin.debug:
    msg: Would check the chart's values, once Helm is installed.
  when: raft_release_rendered.rc != 0

- name: Remember the values that were checked
  ansible.builtin.set_fact:
    raft_release_checked: "{{ raft_release_inputs }}"
