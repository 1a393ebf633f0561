"""The logs of a correct cluster that somebody uses by hand. Each step begins ten seconds after the one before."""

import json
from collections import defaultdict

from msgspec.structs import replace

from raftlab.base.history import Operation
from raftlab.clusters.evidence.container_log import Output, save_log
from raftlab.clusters.evidence.containers import Container
from raftlab.clusters.evidence.stretches import split_journal
from raftlab.verdict.facts import Histories, Run
from raftlab.verdict.parsers.evidence_file import Manifest
from raftlab.verdict.words import utc
from tests.raftlab.verdict.logged import applies, campaigns, event, leads, log, started, votes


class UsedCluster:
    """Node a has won the first election, and the client has written and read a key."""

    def __init__(self):
        self.events = defaultdict(list)
        self.now_s = 0.0
        self.term = 0
        self.index = 0
        self.running = ["a", "b", "c"]

        self.all_log(started())
        self.elect("a")
        self.all_log(event("membership_changed", 1, index=1, voters=[*self.running], outgoing=[], learners=[]))

        self.wait()
        self.operations = [self._operation(0, op="put", value="v"), self._operation(1, op="get", output="v")]
        self.now_s += 0.2
        self.append(3)

    def _operation(self, number, **fields):
        call = round(self.now_s * 1e9) + number * 1000
        return Operation(id=number, client="c", key="k", result="ok", call=call, return_=call + 10, **fields)

    def wait(self):
        self.now_s = (self.now_s // 10 + 1) * 10

    def logs(self, node, fields):
        self.now_s += 0.001
        self.events[node].append({**fields, "at_s": self.now_s})

    def all_log(self, fields):
        for node in self.running:
            self.logs(node, fields)

    def append(self, entries=1):
        self.index += entries
        self.all_log(applies(self.term, self.index, self.term))

    def elect(self, node, *, transfer=False):
        last = self.index, self.term
        self.term += 1
        self.leader = node
        voter = next(other for other in self.running if other != node)

        self.logs(node, campaigns(self.term) | {"transfer": transfer})
        self.logs(voter, votes(self.term, node))
        self.logs(node, leads(self.term, last, voters=[node, voter]))
        self.all_log(event("leader_elected", self.term, leader_id=node))
        self.append()

    def transfer(self, node):
        self.wait()
        self.logs(self.leader, event("transfer_started", self.term, target=node))
        self.elect(node, transfer=True)

    def stop(self, node):
        self.logs(node, event("node_stopped", self.term, reason="SIGTERM", last_log_index=self.index))
        self.kill(node)

    def kill(self, node):
        self.running.remove(node)
        self.all_log(event("peer_lost", self.term, peer=node, address=""))

    def start(self, node, **fields):
        term = self.events[node][-1]["term"]
        loaded = {"last_log_index": self.index, "last_log_term": self.term, "members": [*self.events]}
        self.logs(node, started(term, **(loaded | fields)))
        self.all_log(event("peer_connected", self.term, peer=node, address=""))
        self.running.append(node)
        if node != self.leader:
            self.logs(node, event("leader_elected", self.term, leader_id=self.leader))
        self.logs(node, applies(self.term, self.index, self.term))

    def delete_leaders_pod(self, successor):
        deleted = self.leader
        self.transfer(successor)
        self.stop(deleted)
        self.now_s += 6
        self.start(deleted)

    def configure(self, voters, learners=""):
        members = {"voters": [*voters], "outgoing": [], "learners": [*learners]}
        self.all_log(event("membership_changed", self.term, index=self.index + 1, **members))
        self.append()

    def add(self, node):
        self.wait()
        voters = "".join(self.running)
        self.logs(node, started())
        self.running.append(node)
        self.configure(voters, learners=node)
        self.configure(voters + node)

    def scale_down(self, node):
        self.wait()
        self.configure(other for other in self.running if other != node)
        self.kill(node)
        del self.events[node]

    def lose_earlier_pods_log(self, node):
        starts = [number for number, fields in enumerate(self.events[node]) if fields["event"] == "node_started"]
        del self.events[node][: starts[-1]]

    def collected_from_journals(self, folder):
        """As the collector describes the logs, if only the journals have them."""
        run = self.collected()
        files = []
        for node in run.logs:
            journal = "".join(f"{json.dumps(line.raw)}\n" for line in node.events)
            outputs = [Output(None, stretch) for stretch in split_journal(journal)]
            container = Container(node.node, "raft", "node", f"{node.node}.log", "running")
            files.append(save_log(container, outputs, folder, utc(self.now_s)))
        return replace(run, manifest=replace(run.manifest, files=tuple(files)))

    def collected(self):
        return Run(
            logs=[log(node, *events) for node, events in self.events.items()],
            histories=Histories(self.operations),
            manifest=Manifest(context="c", namespace="n", release="r", collected="", files=()),
        )
