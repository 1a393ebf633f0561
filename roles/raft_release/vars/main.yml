---
raft_release_kubectl: [kubectl, "--context={{ raft_release_context }}", "--namespace={{ raft_release_namespace }}"]
raft_release_helm: [helm, "--kube-context={{ raft_release_context }}", "--namespace={{ raft_release_namespace }}"]

# Whether the lab uses a namespace that it did not create. `check_owner.yml` sets the facts.
raft_release_given: "{{ raft_release_exists and raft_release_marks['managed-by'] != raft_release_owner }}"
raft_release_is_replaced: false  # as opposed to being removed at the user's request

# A release label that identifies the chart's contents
raft_release_label: >-
  chart-hash={{ raft_release_files.files | map(attribute='checksum') | sort | join | hash('sha256')
                | truncate(16, true, '') }}

# Chart values, in increasing precedence: the role's, the user's, and those that the lab requires.
raft_release_chart_values: "{{ [raft_release_own, raft_release_values, raft_release_fixed] | combine(recursive=true) }}"

raft_release_own:
  replicas: "{{ raft_release_nodes }}"
  image:
    registry: "{{ raft_release_registry }}"
    tag: "{{ raft_release_tag }}"
    pullPolicy: IfNotPresent  # the content of this tag never changes
  raft:
    fault_injection: true  # for the fault scenario, `raftlab kill` and experiments
    log_level: debug  # so that students can follow a write in the logs
  client:
    args:
      - run
      - --config=/etc/raft-client/client.yaml
      - --history=/history/history.jsonl
      - --kill-leader=raftctl fault $LEADER kill --for 1  # the clients are running by the time raftctl has started

raft_release_fixed:
  client:
    enabled: false  # the scenario role starts it
    name: client

# Each import of a playbook can have its own settings.
raft_release_inputs: "{{ [raft_release_name, raft_release_namespace, raft_release_nodes, raft_release_values] }}"
