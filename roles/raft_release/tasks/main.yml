---
# `lab.deployment` has the values, and says whether the release already matches them and the chart.
- name: Install or upgrade the release
  ansible.builtin.command:
    argv: "{{ lab.helm + raft_release_upgrade + lab.deployment.helm_options }}"
    stdin: "{{ lab.deployment.chart_values | to_json }}"
  changed_when: true
  when: not lab.deployment.is_up_to_date  # Helm would add a revision even without a change
  vars:
    raft_release_upgrade: [upgrade, "{{ lab.release }}", "{{ lab.chart_dir }}", --install, --values=-]

# Also without a change, because an earlier run may have failed here. `helm --wait` would not say why it times out.
- name: Wait until the nodes are ready
  ansible.builtin.command:
    argv:
      - "{{ ansible_playbook_python }}"
      - -m
      - raftlab.clusters.evidence.wait
      - nodes
      - --context={{ lab.context }}
      - --namespace={{ lab.namespace }}
      - --release={{ lab.release }}
      - --timeout-s={{ raft_release_ready_timeout_s }}
      - --dump={{ lab.logs_dir }}  # gets the logs and the cluster's state after a failure
    chdir: "{{ lab.users_dir }}"  # so that the printed paths work in the user's shell
  register: raft_release_waited
  changed_when: false
  failed_when: false

- name: Say why the nodes are not ready
  ansible.builtin.fail:
    msg: "{{ raft_release_waited.stderr | default(raft_release_waited.msg, true) }}"
  when: raft_release_waited.rc != 0

- name: Show the warnings
  ansible.builtin.debug:
    msg: "{{ raft_release_waited.stdout_lines }}"
  when: raft_release_waited.stdout != ""
