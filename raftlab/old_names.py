"""The lab's deprecated names, which `raft_zmq.old_modules` keeps working. Add a name only if users were offered it."""

MOVED = {  # functions, classes and constants, keyed by the current name of their former module
    **{
        f"raftlab.actions.{name}": f"raftlab.old_names.{name}"
        for name in ("ENDS_PROCESS", "STOPS", "UNSEATING", "PERMANENT")
    },
    "raftlab.checker.explaining.client_words.not_linearizable": (
        "raftlab.checker.explaining.finding_text.not_linearizable"
    ),
    "raftlab.checker.reading.jepsen_operations.is_jepsen": "raftlab.checker.formats.jepsen_file.is_jepsen",
    "raftlab.checker.ambiguous_responses.Doubts": "raftlab.checker.ambiguous_responses.AmbiguousResponses",
    "raftlab.drills.companion.goes_on": "raftlab.drills.companion.is_running",
    "raftlab.experiments.plan.experiment_format.Action": "raftlab.actions.Action",
    "raftlab.experiments.plan.catalog.value_line": "raftlab.described_file.value_line",
    "raftlab.experiments.plan.catalog.REST_S": "raftlab.experiments.plan.random_steps.REST_S",
    "raftlab.experiments.commands.experiment.FIRST": "raftlab.experiments.commands.selection.FIRST",
    "raftlab.experiments.minimize.mistake": "raftlab.experiments.minimize.kind",
    "raftlab.experiments.plan.catalog.to_seconds": "raftlab.experiments.commands.experiment.to_seconds",
    "raftlab.experiments.run_folder.FILE": "raftlab.experiments.run_folder.RECORD_FILE",
    "raftlab.experiments.run_folder.write": "raftlab.experiments.run_folder.write_record",
    "raftlab.experiments.run.verdict": "raftlab.experiments.judging.judge.verdict",
    **{
        f"raftlab.experiments.judging.expectations.{name}": f"raftlab.experiments.judging.judge.{name}"
        for name in ("LATE_S", "SAFETY", "STILL_S", "check", "verdict")
    },
    "raftlab.experiments.runner.exit_code": "raftlab.experiments.show.exit_code",
    "raftlab.experiments.runner.overall": "raftlab.experiments.show.overall",
    "raftlab.experiments.runner.show_table": "raftlab.experiments.show.show_table",
    "raftlab.experiments.other_servers.running_pods.RunningPods": (
        "raftlab.experiments.other_servers.server_platform.RunningPods"
    ),
    "raftlab.foreign.clients.drivers.Asker": "raftlab.foreign.clients.drivers.Driver",
    "raftlab.foreign.clients.drivers.Running": "raftlab.foreign.clients.drivers.ClientProcess",
    "raftlab.foreign.clients.drivers.value_at": "raftlab.foreign.clients.responses.value_at",
    **{
        f"raftlab.foreign.clients.{name}": f"raftlab.foreign.clients.workload.{name}"
        for name in (
            "AWAY_S",
            "BULK_WRITERS",
            "Client",
            "Clients",
            "HOME_S",
            "History",
            "PROBES_PER_NODE",
            "SERVICE_CLIENTS",
            "Setup",
            "TIDY_S",
            "WRITE_SHARE",
            "main",
            "setup_for",
        )
    },
    "raftlab.foreign.cluster.open_calls": "raftlab.remote.connection.open_calls",
    "raftlab.foreign.databases.program.complain": "raftlab.foreign.databases.program.print_error",
    "raftlab.foreign.network.proxy.Door": "raftlab.foreign.network.proxy.Listener",
    "raftlab.foreign.network.proxy.End": "raftlab.foreign.network.proxy.Endpoint",
    "raftlab.foreign.network.proxy.Relay": "raftlab.foreign.network.proxy.Proxy",
    "raftlab.foreign.network.proxy.WINDOW_S": "raftlab.foreign.network.faults.WINDOW_S",
    "raftlab.foreign.network.senders.is_possible": "raftlab.remote.linux.sockets.is_possible",
    "raftlab.learning.classroom.class_table.TooLongError": "raftlab.learning.classroom.grading.TooLongError",
    "raftlab.learning.lessons.scenarios.election.PAUSE_S": "raftlab.learning.lessons.solo.REACTION_S",
    "raftlab.learning.lessons.scenarios.recovery.PAUSE_S": "raftlab.learning.lessons.solo.REACTION_S",
    "raftlab.learning.runtime.guest.as_program": "raftlab.learning.runtime.kinds.as_program",
    "raftlab.learning.runtime.guest.describe": "raftlab.learning.runtime.kinds.describe",
    "raftlab.learning.runtime.host.Event": "raftlab.learning.runtime.guest.Event",
    "raftlab.playground.situations.NoLeaderError": "raftlab.playground.run.NoLeaderError",
    "raftlab.remote.connection.Calls": "typing.Any",
    "raftlab.remote.connection.Everywhere": "raftlab.remote.connection.Broadcast",
    "raftlab.remote.connection.connect": "raftlab.experiments.our_nodes.raft_nodes.connect",
    **{
        f"raftlab.remote.linux.routes.{name}": f"raftlab.remote.linux.netlink.{name}"
        for name in ("ACKNOWLEDGE", "NETLINK", "NETLINK_ROUTE", "REQUEST", "SET_FLAGS", "UP")
    },
    "raftlab.report.timeline.seconds": "raftlab.checker.times.seconds",
    "raftlab.simulator.server.Surroundings": "raftlab.simulator.server.Environment",
    "raftlab.simulator.world.TooSlowError": "raftlab.simulator.simulation.TooSlowError",
    "raftlab.site.choices.PlantedBug": "raftlab.site.choices.InjectedBug",
    # Classes that shared their name with another one
    "raftlab.checker.reading.jepsen_operations.Entry": "raftlab.checker.formats.jepsen_file.HistoryEntry",
    "raftlab.checker.formats.jepsen_file.Entry": "raftlab.checker.formats.jepsen_file.HistoryEntry",
    **{
        f"raftlab.checker.linearizability.decide.{name}": f"raftlab.old_names.{name}"
        for name in ("TIE_STEPS_PER_OPERATION", "TIE_STEPS_MIN")
    },
    "raftlab.checker.linearizability.Outcome": "raftlab.checker.linearizability.SearchOutcome",
    "raftlab.checker.linearizability.search.Outcome": "raftlab.checker.linearizability.SearchOutcome",
    "raftlab.drills.situation.State": "raftlab.drills.situation.DrillState",
    "raftlab.experiments.judging.majority.Outcome": "raftlab.experiments.judging.majority.MajorityCheck",
    "raftlab.experiments.minimize.Outcome": "raftlab.experiments.minimize.Repetition",
    "raftlab.foreign.description.addresses.Node": "raftlab.foreign.description.addresses.NodeProgram",
    "raftlab.foreign.description.server_format.Server": "raftlab.foreign.description.server_format.ServerDescription",
    "raftlab.foreign.description.reading.Server": "raftlab.foreign.description.server_format.ServerDescription",
    "raftlab.learning.classroom.platforms.Outcome": "raftlab.learning.classroom.platforms.StudentReport",
    "raftlab.learning.runtime.processes.Server": "raftlab.learning.runtime.processes.ServerProcess",
    "raftlab.learning.runtime.program.State": "raftlab.learning.runtime.program.ReportedState",
    "raftlab.learning.lessons.mit.observed_cluster.Server": (
        "raftlab.learning.lessons.mit.observed_cluster.ObservedServer"
    ),
    "raftlab.learning.lessons.mit.simulation.State": "raftlab.learning.lessons.mit.simulation.StateChanged",
    "raftlab.learning.lessons.service_cluster.Server": "raftlab.learning.lessons.service_cluster.ServiceReplica",
    "raftlab.node_simulator.model.State": "raftlab.node_simulator.model.ModelState",
    "raftlab.playground.recording.Entry": "raftlab.playground.recording.DisplayedEntry",
    "raftlab.remote.linux.process_tree.Entry": "raftlab.remote.linux.process_tree.ProcessInfo",
    "raftlab.report.states.State": "raftlab.report.states.NodeState",
    "raftlab.report.timeline.Node": "raftlab.report.timeline.Lane",
}

_LEARNING_PACKAGES = {  # modules that were directly in raftlab.learning
    "classroom": "archives class_rows class_table course exports gradebook mark_table platforms "
    "spreadsheet submissions",
    "lessons": "child cluster disguise explain grade lab marks random_faults random_log run_page solo",
    "runtime": "adapter bootstrap endless failure guest host kinds languages limits load log "
    "observer printing processes program snapshots translate watch",
}
_EXPERIMENT_MODULES = {  # and the modules that each one replaced
    "plan.catalog": "read random_faults",
    "plan.experiment_format": "experiment",
    "judging.judge": "reach",
    "minimize": "smallest repeat",
    "run_folder": "record",
    "runner": "side_by_side",
    "other_servers.running_pods": "pod_faults",
    "show": "summary output markdown json_output",
    "our_nodes.simulated_faults": "simulated_evidence",
    "judging.situations": "snapshot_lines",
    "plan.targets": "leaders",
}
_SCENARIOS = "election membership partitions reads recovery replication services snapshots"


def _moved(package: str, subpackage: str, modules: str) -> dict[str, str]:
    """Entries for modules that went into a subpackage, or stayed if it is "". OLD=NEW also renames one."""
    target = f"{package}.{subpackage}".rstrip(".")
    pairs = (module.partition("=") for module in modules.split())
    return {f"{package}.{old}": f"{target}.{new or old}" for old, _, new in pairs}


MOVED_MODULES = {  # includes submodules, unless they have their own entry
    **_moved(
        "raftlab.foreign",
        "description",
        "contract=server_format file=reading programs=command_files layout=node_commands addresses "
        "sources=wrapped_code workflow=github_workflow",
    ),
    **_moved(
        "raftlab.foreign",
        "clients",
        "client answers=drivers meaning=responses keys=operations certificates final_reads",
    ),
    **_moved(
        "raftlab.foreign",
        "smoke_test",
        "trial=first_operations operation_trial=other_operations first_answers=first_responses advice=suggested_lines",
    ),
    **_moved(
        "raftlab.foreign", "network", "proxy switch carrier=faults senders shortcuts=bypasses network_choice=choice"
    ),
    **_moved(
        "raftlab.foreign",
        "pods",
        "kubernetes=started_server manifest=generated_objects pod=node_process guests=lab_pods image "
        "running=running_server policies=network_policies portable=portable_python",
    ),
    **_moved("raftlab.experiments", "plan", "describe=experiment_format catalog streams=random_steps targets"),
    **_moved("raftlab.experiments", "judging", "judge expectations situations majority recovery"),
    **_moved("raftlab.experiments", "our_nodes", "raft_nodes local kubernetes simulator simulated_faults pod_deletion"),
    **_moved(
        "raftlab.experiments", "other_servers", "foreign=server_platform deployment described_server running_pods"
    ),
    **_moved("raftlab.experiments", "commands", "command=experiment server_command=server selection bug_report"),
    **_moved("raftlab.experiments", "", "injectors=fault_injectors"),
    **_moved("raftlab.checker", "formats", "lines node_events manifest=evidence_file edn jepsen_file"),
    **_moved("raftlab.checker", "reading", "gather history_files jepsen=jepsen_operations"),
    **_moved("raftlab.checker", "node_logs", "gaps coverage logged_faults"),
    **_moved("raftlab.checker", "histories", "aggregates anomalies"),
    **_moved("raftlab.checker", "explaining", "finding_text client_words fault_words remedy primaries promises"),
    **_moved("raftlab.checker", "checks", "period=check_playbook"),
    **_moved("raftlab.checker", "", "table=printed_verdict weigh=ambiguous_responses"),
    **_moved(
        "raftlab.remote",
        "linux",
        "disk=disk_faults synced_file system_calls namespaces netlink routes sockets children process_group "
        "process_tree lateness=own_stalls",
    ),
    **_moved(
        "raftlab.remote",
        "kubernetes",
        "release pods pod_log=pod_logs pod_states machine=privileged_faults witness=partition_proof chart",
    ),
    **_moved("raftlab.foreign", "manifests", "own_manifest=inspection"),
    # Programs for `python -m`
    "raftlab.evidence._wait": "raftlab.evidence.wait",
    "raftlab.experiments._check_server": "raftlab.experiments.commands.check_server",
    "raftlab.foreign.clients.__main__": "raftlab.foreign.clients.workload",
    # Other modules
    "raftlab.checker._writes": "raftlab.checker.histories.writes",
    "raftlab.checker.causes": "raftlab.checker.histories.anomalies",
    "raftlab.checker.results": "raftlab.checker.command",
    "raftlab.checker.rules": "raftlab.checker.check",
    "raftlab.checker.traffic": "raftlab.checker.histories.anomalies",
    **{f"raftlab.drills.{name}": "raftlab.drills.table" for name in ("drill", "kubernetes_drills", "local_drills")},
    "raftlab.experiments.connection": "raftlab.remote.connection",
    "raftlab.experiments.live": "raftlab.experiments.our_nodes.raft_nodes",
    "raftlab.experiments.release": "raftlab.remote.kubernetes.release",
    **{
        f"raftlab.experiments.{old}": f"raftlab.experiments.{new}"
        for new, names in _EXPERIMENT_MODULES.items()
        for old in names.split()
    },
    "raftlab.foreign.command": "raftlab.experiments.commands.server",
    "raftlab.foreign.relay": "raftlab.foreign.network.proxy",
    **{
        f"raftlab.learning.{name}": f"raftlab.learning.{package}.{name}"
        for package, names in _LEARNING_PACKAGES.items()
        for name in names.split()
    },
    **{f"raftlab.learning.lessons.{name}": f"raftlab.learning.lessons.scenarios.{name}" for name in _SCENARIOS.split()},
    "raftlab.learning.lessons.mit.cluster": "raftlab.learning.lessons.mit.observed_cluster",
    "raftlab.learning.service": "raftlab.learning.lessons",
    "raftlab.learning.service.cluster": "raftlab.learning.lessons.service_cluster",
    "raftlab.learning.service.program": "raftlab.learning.runtime.service_program",
    "raftlab.learning.service.reference": "raftlab.learning.lessons.service_reference",
    "raftlab.learning.service.template": "raftlab.learning.service_template",
    "raftlab.playground.cluster": "raftlab.playground.recording",
    "raftlab.questions": "raftlab.playground",
    "raftlab.questions.command": "raftlab.playground.questions",
    "raftlab.questions.texts": "raftlab.playground.sheet",
    "raftlab.report.write": "raftlab.report.page",
    "raftlab.server": "raftlab.foreign",
    "raftlab.server.calls": "raftlab.remote.calls",
    "raftlab.server.children": "raftlab.remote.linux.children",
    "raftlab.server.experiments": "raftlab.experiments.runner",
    "raftlab.server.nodes": "raftlab.remote.processes",
    "raftlab.server.output": "raftlab.experiments.show",
    "raftlab.server.platform": "raftlab.experiments.other_servers.server_platform",
    "raftlab.server.pod_states": "raftlab.remote.kubernetes.pod_states",
    "raftlab.server.random_faults": "raftlab.experiments.plan.catalog",
    "raftlab.server.relay": "raftlab.foreign.network.proxy",
    "raftlab.service_lesson.cluster": "raftlab.learning.lessons.service_cluster",
    "raftlab.service_lesson.command": "raftlab.learning.command",
    "raftlab.service_lesson.grade": "raftlab.learning.lessons.grade",
    "raftlab.service_lesson.host": "raftlab.learning.runtime.host",
    "raftlab.service_lesson.reference": "raftlab.learning.lessons.service_reference",
    "raftlab.service_lesson.template": "raftlab.learning.service_template",
    "raftlab.service_lesson.scenarios": "raftlab.learning.lessons.scenarios.services",
    "raftlab.simulator.rule_names": "raftlab.rules",
    **{
        f"raftlab.site.{name}": f"raftlab.playground.{name}"
        for name in ("experiment_file", "own_raft", "plan", "story")
    },
    "raftlab.site.course": "raftlab.playground.situations",
    "raftlab.site.experiment_run": "raftlab.experiments.steps",
    "raftlab.site.first_run": "raftlab.site.bridge",
    "raftlab.site.playground": "raftlab.playground.recording",
}

# Lists of action names, which the fields of `raftlab.actions.Action` have replaced
ENDS_PROCESS = ("kill", "restart", "lose_disk", "power_failure")
STOPS = (*ENDS_PROCESS, "pause")
UNSEATING = (*STOPS, "partition", "transfer_leadership", "remove_member")
PERMANENT = ("lose_disk", "add_member", "remove_member")

# The former limits of the search for the order of one client's operations
TIE_STEPS_PER_OPERATION = 100
TIE_STEPS_MIN = 100_000
