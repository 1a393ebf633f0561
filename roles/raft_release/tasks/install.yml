---
- name: Read Helm's version
  ansible.builtin.command:
    argv: [helm, version, --short]
  register: raft_release_helm_version
  changed_when: false
  when: raft_release_converge

- name: Install the chart
  block:
    - name: Install the nodes and wait until they are ready
      ansible.builtin.command:
        argv: "{{ raft_release_helm + ['upgrade', raft_release_name, raft_release_chart] + raft_release_options }}"
        stdin: "{{ raft_release_chart_values | to_json }}"
      changed_when: true
      vars:
        raft_release_options: >-
          {{ ['--install', '--values=-', '--labels=' ~ raft_release_label, '--wait',
              '--timeout=' ~ raft_release_ready_timeout_s ~ 's'] + raft_release_helm_4_options }}
        # Without these options, Helm 4 does not revert changes made with kubectl.
        raft_release_helm_4_options: >-
          {{ ['--server-side=true', '--force-conflicts']
             if raft_release_helm_version.stdout | default('') is match('v4') else [] }}
  rescue:
    - name: Read the pods' state and logs
      ansible.builtin.command:
        argv: "{{ raft_release_kubectl + item }}"
      loop:
        - [get, "pods,events"]
        - [logs, "--selector=app.kubernetes.io/instance={{ raft_release_name }}", --all-containers, --prefix, --tail=20]
      register: raft_release_state
      changed_when: false
      failed_when: false

    - name: Show the state and the logs
      ansible.builtin.debug:
        msg: "{{ raft_release_state.results | map(attribute='stdout') | join('\n') }}"

    - name: Report the error
      ansible.builtin.fail:
        msg: >-
          release {{ raft_release_name }}: expected {{ raft_release_nodes }} ready nodes, found: {{
          ansible_failed_result.stderr | default(ansible_failed_result.msg, true) | trim }}. The pods' state is shown
          above. For details, run `kubectl describe pods` or `ansible-playbook playbooks/collect_logs.yml`.
