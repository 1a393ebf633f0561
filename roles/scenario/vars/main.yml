---
scenario_kubectl: [kubectl, "--context={{ scenario_context }}", "--namespace={{ scenario_namespace }}"]
scenario_helm: [helm, "--kube-context={{ scenario_context }}", "--namespace={{ scenario_namespace }}"]
scenario_raftctl: ["{{ ansible_playbook_python }}", -m, raft_zmq.cli.ctl]
scenario_broken_rc: 1  # of raftlab.fault_scenario
