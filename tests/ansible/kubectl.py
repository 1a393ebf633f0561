"""Stands in for kubectl in the tests of scale.yml: a release whose pods, volumes and members are lists in a file.

It rejects what would harm a real cluster. RELEASE names the file, and the command number `stop_at` does not return.
"""

import json
import os
import sys
from pathlib import Path

FILE = Path(os.environ["RELEASE"])
release = json.loads(FILE.read_text(encoding="utf-8"))
command = [argument for argument in sys.argv[1:] if not argument.startswith("--")]


def names(number: int) -> list[str]:
    return [f"raft-{ordinal}" for ordinal in range(number)]


def volume(node: str) -> str:
    return f"persistentvolumeclaim/data-{node}"


def status(node: str) -> dict[str, object]:
    leads = node == release["members"][-1]
    state = {
        "node_id": node,
        "role": "leader" if leads else "follower",
        "term": 1,
        "ready": node not in release["down"],
    }
    return {"status": {**state, "voters": release["members"], "learners": []}}


def change() -> None:
    release["changes"].append(" ".join(command))
    FILE.write_text(json.dumps(release), encoding="utf-8")
    if len(release["changes"]) == release["stop_at"]:
        sys.exit(130)  # as after Ctrl-C; the playbook repeats a command with exit code 1 for a minute


match command:
    case ["get", "statefulset"]:
        metadata = {"name": "raft", "annotations": {"raft-zmq/replicas": "3"}}
        found = {"metadata": metadata, "spec": {"replicas": release["pods"]}}
        print(json.dumps({"items": [found] if release["pods"] else []}))
    case ["get", "pvc"]:
        is_selected = "--selector=app.kubernetes.io/instance=raft,app.kubernetes.io/component=server" in sys.argv
        print("\n".join(release["volumes"] + ([] if is_selected else [volume("postgres-0")])))
    case ["exec", "statefulset/raft", "raftctl", "status"]:
        print(json.dumps([status(node) for node in names(release["pods"])]))
    case ["exec", "statefulset/raft", "raftctl", "members", "remove", *removed]:
        assert set(removed) < set(release["members"]), "unknown members"
        release["members"] = [node for node in release["members"] if node not in removed]
        change()
    case ["scale", "statefulset/raft"]:
        wanted = next(int(a.partition("=")[2]) for a in sys.argv if a.startswith("--replicas="))
        assert set(release["members"]) <= set(names(max(wanted, release["pods"]))), "a member has no pod"
        assert wanted > release["pods"] or set(release["members"]) <= set(names(wanted)), "stops a member"
        new = names(wanted)[release["pods"] :]
        assert not [node for node in new if volume(node) in release["volumes"]], "a node with old data does not join"
        release["members"] += new
        release["volumes"] += map(volume, new)
        release["pods"] = wanted
        change()
    case ["delete", *claims]:
        used = {volume(node) for node in {*release["members"], *names(release["pods"])}}
        assert not used & set(claims), "deletes the data of a node"
        assert set(claims) <= set(release["volumes"]), "deletes the data of another release"
        release["volumes"] = [claim for claim in release["volumes"] if claim not in claims]
        change()
    case _:
        sys.exit(f"unexpected command: {command}")
