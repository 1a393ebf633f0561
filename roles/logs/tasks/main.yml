---
# evidence.json, in the new directory, describes the files.
- name: Save each node's log and the cluster state  # on Kubernetes, with `kubectl logs`
  ansible.builtin.command:
    argv: "{{ [ansible_playbook_python, '-m'] + logs_program + [lab.logs_dir] }}"
  register: logs_collected
  changed_when: true
  failed_when: false
  vars:
    logs_program: "{{ logs_of_processes if lab.platform == 'local' else logs_of_pods }}"
    logs_of_processes: [raftlab.clusters.evidence.local, "{{ lab.local_dir }}"]
    logs_of_pods:
      - raftlab.clusters.evidence
      - --context={{ lab.context }}
      - --namespace={{ lab.namespace }}
      - --release={{ lab.release }}
      - --removed={{ lab.root }}/artifacts/experiments/removed-pods
      - --run-client={{ logs_runs_client }}

- name: Stop the local nodes that this run has tested  # only now, because a slow shutdown looks like an outage
  ansible.builtin.command:
    argv: "{{ lab.raftctl + ['local', 'down', '--dir=' ~ lab.local_dir] }}"
  changed_when: true
  when: lab.stops_nodes

- name: Check that the nodes could be read
  ansible.builtin.assert:
    that: logs_collected.rc == 0
    fail_msg: "{{ logs_collected.stderr | default(logs_collected.msg, true) | split | join(' ') }}"
    quiet: true

- name: Record what the run was asked to do, and the result of the safety tests
  ansible.builtin.copy:
    content: "{{ lab.records[item] }}\n"
    dest: "{{ item }}"
    mode: "{{ '0600' if item.endswith('.values.json') else 'u+rw' }}"  # the chart's values may hold secrets
  loop: "{{ lab.records | list }}"
  diff: false

- name: Link the newest run
  ansible.builtin.file:
    src: "{{ lab.logs_dir | basename }}"
    dest: "{{ lab.latest_link }}"
    state: link
    force: true
    follow: false

- name: Show the directory, after any logs that could not be read
  ansible.builtin.debug:
    msg: "{{ logs_collected.stdout_lines + [lab.logs_dir | relpath] }}"
