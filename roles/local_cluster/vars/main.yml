---
# pip does not always install `raftctl` in the same directory as Python.
local_cluster_raftctl: ["{{ ansible_playbook_python }}", -m, raft_zmq.cli.ctl]
local_cluster_exists: "{{ (local_cluster_dir ~ '/cluster.yaml') is exists }}"
local_cluster_is_replaced: "{{ local_cluster_dir is exists and not local_cluster_converge }}"

# Identifies the user's own Raft, which the nodes' version does not cover.
local_cluster_raft_file: "{{ local_cluster_dir }}/own-raft"
local_cluster_raft_hash: "{{ images_raft_hash if local_cluster_implementation else '' }}"
