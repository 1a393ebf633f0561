"""Read rendered settings as a node does."""

from raft_zmq import settings


def load(manifests, tmp_path, node_id="raft-0"):
    """Read the settings as the node does in its pod."""
    file = tmp_path / "raft.yaml"
    file.write_text(manifests["ConfigMap", node_id.rpartition("-")[0]]["data"]["raft.yaml"])
    return settings.load({}, {"RAFT_NODE_ID": node_id}, file)
