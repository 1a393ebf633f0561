"""Internal names of a release that were removed on purpose, by reason.

An entry is "module", "module:name", or "module:name.member" for a method, field or parameter, as
tests/unit/project/test_released_names.py prints it. That test rejects any name that docs, examples, templates or
help offer.
"""

_PACING = (
    "SNAPSHOT_SHARE ENTRIES_SHARE INITIAL_SHARE WAITING_BYTES_PER_S SILENCE_S_MAX WINDOW_BYTES SMALL_BACKLOG_BYTES "
    "GAP_DECAY GAP_S_MAX begin_catch_up advanced record_installing stop_waiting tick is_silent has_reached_goal "
    "sets_the_pace credit_bytes spend"
)

REMOVED = {
    "there is one way to find a release, to start a pod beside it, and to save a pod's log": (
        "raftlab.evidence.collect:list_objects",
        "raftlab.evidence.container_log:KUBELET_ERRORS",
        "raftlab.evidence.container_log:capture",
        "raftlab.experiments.kubernetes:Kubernetes.control_pod",
        "raftlab.experiments.kubernetes:POD",
        "raftlab.experiments.pod_deletion:LAST_LINES_S",
        "raftlab.experiments.pod_deletion:PodDeletion.folder",
        "raftlab.experiments.pod_deletion:PodDeletion.logs",
        "raftlab.fault_scenario.clusters:LabRelease.control_pod",
    ),
    "a node checks every file that a restart would read, and repairs its log without a majority": (
        "raft_zmq.node.damage_watch:DamageWatch.raft",
        "raft_zmq.node.damage_watch:DamageWatch.segment_deleted",
        "raft_zmq.node.damage_watch:DamageWatch.storage",
        "raft_zmq.storage.damage:CHECKED_BYTES",
        "raft_zmq.storage.damage:Check",
        "raft_zmq.storage.damage:Damage.add.error",
        "raft_zmq.storage.damage:Damage.checks",
        "raft_zmq.storage.damage:Damage.identity",
        "raft_zmq.storage.damage:Damage.repair.awaited_index",
        "raft_zmq.storage.damage:Damage.repair.identity",
        "raft_zmq.storage.damage:Damage.repair.log",
        "raftlab.node_simulator.disk:FileDamage.distort.length",
    ),
    "one diagnosis explains why pods do not start": (
        "raftlab.evidence.probe_pod:CANNOT_START",
        "raftlab.evidence.probe_pod:POLL_S",
        "raftlab.remote.pod_states:LINES",
        "raftlab.remote.pod_states:STARTING",
    ),
    "Helm no longer waits for the client pod to be ready": ("client.cli:STAY_S",),
    "ElectionTimer repeats a request for ELECTION_S": ("raftlab.learning.lessons.scenarios.election:TURNS",),
    "old names are found per directory, not in sys.meta_path": ("raft_zmq.old_modules:OldModules.find_spec",),
    "a follower no longer paces the clients; the leader keeps its log on disk instead": (
        *(f"raft_zmq.core.backpressure:{name}" for name in _PACING.split()),
        "raft_zmq.core.sending:first_index_for_snapshot_receivers",
        "raft_zmq.core.sending:offer_newer_snapshot",
        "raft_zmq.node.compaction:Compaction.kept_log",
        "raft_zmq.requests.writes:THROTTLED_BYTES_MAX",
        "raftlab.node_simulator.injected_bugs:writes_are_not_throttled",
        "raftlab.node_simulator.run:SLOW_CATCH_UP_S",
        "raftlab.node_simulator.run:SLOW_DISK_BYTES_PER_S",
    ),
    "the checker returns findings as data, and finding_text.py words them": (
        "raftlab.checker.causes:Causes",
        "raftlab.checker.causes:Span",
        "raftlab.checker.client_words:lost_write",
        "raftlab.checker.primaries:cause",
        "raftlab.checker.traffic:Traffic",
        "raftlab.checker.verdict:by_cause",
    ),
    "promises.as_promised words a rule for the whole run": ("raftlab.checker.primaries:in_words",),
    "running pods need no stand-in for the proxy": ("raftlab.foreign.running:NoRelay",),
    "a course defines the lessons, and one grader tracks their results": (
        "raftlab.learning.class_rows:learner_of",
        "raftlab.learning.class_table:Task",
        "raftlab.learning.grade:Earlier",
    ),
    "the fault scenario dates its situations and violations, and derives the latency from the election timeout": (
        "raftlab.fault_scenario.driver:Driver.has_reached.situation",
        "raftlab.fault_scenario.driver:Driver.has_reached.title",
        "raftlab.fault_scenario.driver:Driver.reached.situation",
        "raftlab.fault_scenario.driver:Driver.violated.at_s",
        "raftlab.fault_scenario.phases:LATENCY_S",
    ),
    "the fault scenario finds its place in a log by position and term, not by time": (
        "raftlab.fault_scenario.proofs:restarts.positions",
        "raftlab.fault_scenario.proofs:restarts.since_s",
        "raftlab.fault_scenario.proofs:rival_candidates.latency_s",
        "raftlab.fault_scenario.proofs:rival_candidates.now_s",
        "raftlab.fault_scenario.proofs:rival_candidates.silent_s",
        "raftlab.fault_scenario.proofs:rival_candidates.since_s",
        "raftlab.fault_scenario.proofs:rival_candidates.term",
        "raftlab.fault_scenario.proofs:stale_candidacy.position",
        "raftlab.fault_scenario.proofs:stale_candidacy.since_s",
        "raftlab.fault_scenario.proofs:truncation.since_s",
        "raftlab.fault_scenario.proofs:truncation.term",
        "raftlab.fault_scenario.watch:checked_logs",
    ),
    "the smoke test waits for a lagging node as long as the server file says": ("raftlab.foreign.trial:READ_S",),
    "check_plan raises a violation instead of returning it": ("raftlab.node_simulator.run:Result.violation",),
    "the safety tests say what they leave untested": ("raftlab.fault_scenario.run:LEFT_TO_EXPERIMENTS",),
    "connections take turns at one window": (
        "raft_zmq.requests.bulk",
        *(f"raft_zmq.requests.requests:Requests.{name}" for name in ("in_window", "limit_writes")),
        *(f"raft_zmq.requests.writes:Writes.{name}" for name in ("applied", "has_urgent", "leadership_lost")),
        "raft_zmq.requests.writes:Writes.take.room",
    ),
    "one function says whether a node can take entries": (
        *(f"raft_zmq.node.status:{name}" for name in ("BEHIND_MAX", "LAG_S", "Lag", "is_ready")),
        *(f"raft_zmq.node.status:node_status.{name}" for name in ("lag", "ready", "stuck")),
    ),
    "workers read, check and delete files for the loop": (
        *(f"raft_zmq.node.backups:Backups.{name}" for name in ("close", "read", "read_failed")),
        *(f"raft_zmq.node.backups:Backups.{name}" for name in ("downloads", "log_error", "measures")),
        "raft_zmq.node.backups:IDLE_S",
        "raft_zmq.node.backups:PART_BYTES",
        *(f"raft_zmq.node.kept_log:KeptLog.{name}" for name in ("read", "short_of_space", "worker")),
        "raft_zmq.node.network:KEYS_INTERVAL_S",
        "raft_zmq.node.saved_addresses:SavedAddressBook.save",
        "raft_zmq.storage.storage:DELETED_BYTES_MAX",
        "raft_zmq.storage.storage:Storage.compact",
        "raft_zmq.storage.wal:Wal.compact.bytes_max",
    ),
}
