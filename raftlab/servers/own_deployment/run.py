"""The steps from a user's folder to one verdict: images, nodes, their client, and the lab's stages."""

import shlex
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

import click

from raft_zmq.errors import RaftLabError
from raftlab.clusters.kubernetes.diagnosis.watching import DeploymentError
from raftlab.clusters.kubernetes.release import announce_target
from raftlab.experiments import run_folder
from raftlab.experiments.plan.experiment_format import Experiment
from raftlab.experiments.runner import Runner
from raftlab.experiments.show import NOT_RUN, ResultRow, overall
from raftlab.servers.own_deployment import their_client
from raftlab.servers.own_deployment.applying import AppliedObjects, RejectedManifestError
from raftlab.servers.own_deployment.folder_checks import read_deployment
from raftlab.servers.own_deployment.pods import DeployedPods
from raftlab.servers.own_deployment.stages import ROLLING_UPDATE, stages
from raftlab.servers.own_deployment.starting import start_nodes
from raftlab.servers.own_deployment.summary import LOGS, show_summary, write_summary
from raftlab.servers.platforms.described_server import not_tested
from raftlab.servers.pods.kind_cluster import own_release, provide_image
from raftlab.verdict.reading.gather import REPORT_FILE
from raftlab.verdict.words import listed


class _StoppedError(Exception):
    """A step has not passed, and the later ones depend on it."""


class DeploymentRun:
    """One run for a server file with `manifests`. Raises SettingsError, before any change, if the files are invalid."""

    def __init__(self, file: Path, context: str, rows: list[ResultRow], untested: list[str]) -> None:
        self._file, self._rows, self._untested = file, rows, untested
        self._server, self._manifests, self._count = read_deployment(file)
        self._release = own_release(file, self._server, context)
        self._stages = stages(self._count, self._server.in_memory)
        self._repeat = shlex.join(["raftlab", "experiment", "run", "all", "--server", str(file)])
        self._untested += not_tested(self._server)
        if not self._server.service:
            self._untested.append("the Service: the server file names none")

    def run(self, seed: int, limit_s: float | None) -> Path:
        """Add a row for each step, and return the directory with their report. The pods keep running."""
        announce_target(self._release, f"pods {self._server.pods}")
        self._folder = run_folder.create("deployment", self._repeat)
        with suppress(_StoppedError):
            self._build()
            with self._step("nodes"):
                applied = AppliedObjects(self._release, self._manifests, self._server.pods, self._server.service)
                self._deploy_and_test(applied, seed, limit_s)

        done = {row.name for row in self._rows}
        why = "An earlier step did not pass."
        self._rows += [ResultRow(stage.name, NOT_RUN, why) for stage in self._stages if stage.name not in done]

        write_summary(self._folder, self._rows, self._untested, self._repeat)
        show_summary(self._rows, self._untested)
        if (self._folder / LOGS).exists():
            click.echo(
                f"The pods keep running.\n  List the pods  {shlex.join([*self._release.command, 'get', 'pods'])}"
            )
        click.echo(f"Report: {self._folder / REPORT_FILE}")
        click.echo(f"VERDICT: {overall(self._rows)}")
        return self._folder

    @contextmanager
    def _step(self, name: str) -> Iterator[None]:
        """Turn an error into the step's row. It is a failure only if it is certain to be in the user's files."""
        try:
            yield
        except RaftLabError as error:
            is_final = isinstance(error, DeploymentError) and not error.findings[0].may_heal
            is_proven = is_final or isinstance(error, RejectedManifestError)
            self._rows.append(ResultRow(name, "failed" if is_proven else "inconclusive", str(error)))
            raise _StoppedError from None

    def _build(self) -> None:
        said = []
        with self._step("images"):  # the cause may be a missing compiler, the network or Docker
            for name, image in self._server.images.items():
                is_built = image.directory or image.build
                click.echo(f"{'Building' if is_built else 'Loading'} {name} …")
                try:
                    has_changed = provide_image(name, image, self._file.parent, self._release.context)
                except RaftLabError as error:
                    raise RaftLabError(f"{name}: {error}") from None
                done = "built and loaded" if is_built else "loaded"
                said.append(f"{name} is {done if has_changed else 'unchanged'}.")
        if said:
            self._rows.append(ResultRow("images", "passed", " ".join(said)))

    def _deploy_and_test(self, applied: AppliedObjects, seed: int, limit_s: float | None) -> None:
        sources = ", ".join(manifest.source for manifest in self._manifests)
        click.echo(f"Applying {sources} in the namespace {self._release.namespace} …")
        saved: list[str] = []  # the nodes, whose later output is in the stages' folders
        try:
            start_nodes(applied, self._server, self._count)
            with DeployedPods(self._file, self._server, applied) as platform:
                platform.wait_until_listening()
                self._rows.append(ResultRow("nodes", "passed", f"{self._count} pods listen on {self._ports()}."))

                self._run_their_client(applied)
                applied.save_logs(self._folder / LOGS)
                saved = platform.pod_names

                if why := platform.why_no_rolling_update():
                    self._stages = [stage for stage in self._stages if stage.name != ROLLING_UPDATE.name]
                    self._untested.append(f"{ROLLING_UPDATE.name}: {why}")

                runner = Runner(platform, seed, limit_s or platform.all_s, self._rows, self._folder)
                for stage in self._stages:
                    self._run_stage(runner, platform, stage)
        finally:
            applied.stop_helm()
            with suppress(RaftLabError):  # the verdict matters more
                applied.save_logs(self._folder / LOGS, left_out=saved)

    def _ports(self) -> str:
        port = self._server.port
        return f"the ports {listed([*map(str, port.values())])}" if isinstance(port, dict) else f"port {port}"

    def _run_their_client(self, applied: AppliedObjects) -> None:
        if applied.clients:
            click.echo(f"Running your client, for up to {their_client.CLIENT_S:g} s …\n")
        with self._step(their_client.STEP):
            result = their_client.run_client(applied)

        if isinstance(result, ResultRow):
            self._rows.append(result)
        else:
            self._untested.append(result)

    def _run_stage(self, runner: Runner, platform: DeployedPods, stage: Experiment) -> None:
        with suppress(_StoppedError), self._step(stage.name):
            runner.run_all({self._repeat: stage})

        row = self._rows[-1]
        if row.status == "passed":
            self._rows[-1] = row._replace(why="\n".join([stage.lesson, *platform.measurements(row)]))
            return

        causes = []
        with suppress(RaftLabError):
            causes = platform.causes(row)
        status = "inconclusive" if row.status == NOT_RUN else row.status  # a pass needs every stage
        self._rows[-1] = row._replace(status=status, why="\n".join([row.why, *causes, *platform.measurements(row)]))
        if not platform.may_continue_after(row):
            raise _StoppedError
