"""What a step deletes, and how it is saved first. The callers have checked that the lab owns it."""

import os
import time
from dataclasses import dataclass, field

from roles.decide.decisions import commands
from roles.decide.decisions.lab import Teardown
from roles.decide.decisions.namespaces import Origin
from roles.decide.decisions.run import Run
from roles.decide.decisions.target import Target, kubectl

_RELEASES = "--output=jsonpath={range .items[*]}{.metadata.namespace}/{.metadata.labels.name} {end}"


@dataclass
class Plan:
    """Collects the deletions of one step."""

    run: Run
    target: Target
    kind_cluster: str = ""
    release: bool = False
    namespace: bool = False
    local_nodes: bool = False
    saves: list[list[str]] = field(default_factory=list)
    descriptions: list[str] = field(default_factory=list)

    def delete_kind_cluster(self, nodes: dict[str, str]) -> None:
        name = self.target.cluster
        is_running = set(nodes.values()) == {"running"}
        releases = self._releases("--all-namespaces") if is_running else "unknown, because the cluster is not running"

        self._save([f"--kind={name}", f"--context={self.target.context}", "--namespace="], lab_namespace="restored")
        self.descriptions.append(f"the cluster {name} and all its data. Helm releases: {releases}.")
        self.kind_cluster = name

    def delete_release(self, origin: Origin) -> None:
        """The namespace goes too, unless the user has given it to the lab."""
        namespace, release = self.run.settings.namespace, self.run.settings.release
        if origin == "missing":
            return

        scope = [f"--kind={self.target.cluster}", f"--context={self.target.context}", f"--namespace={namespace}"]
        if origin == "given":
            scope.append(f"--release={release}")
            description = f"the release {release} in namespace {namespace} with its volumes and keys."
        else:
            description = f"the namespace {namespace} with its volumes and keys. Helm releases: {self._releases()}."

        self._save(scope, lab_namespace="restored")
        self.descriptions.append(description)
        self.release = True
        self.namespace = origin == "created"

    def delete_local_nodes(self) -> None:
        folder = self.run.machine.local_dir
        if folder.exists():
            self._save([f"--dir={folder}"], lab_platform="local")
            self.descriptions.append(f"the nodes' data in {folder}.")
            self.local_nodes = True

    def _releases(self, *scope: str) -> str:
        """Helm stores each revision in a Secret."""
        secrets = ["get", "secrets", *scope, "--selector=owner=helm", "--request-timeout=2s", _RELEASES]
        found = self.run.machine.ask(*kubectl(self.run, self.target), *secrets)
        if found.returncode:
            return "unknown, because the cluster is not responding"
        return ", ".join(dict.fromkeys(found.stdout.split())) or "none"

    def _save(self, scope: list[str], **destination: str) -> None:
        if "backup" not in self.run.request.skipped_tags:  # a tag, so that lab.yml cannot make this a default
            prefix = self.run.machine.artifacts_dir.resolve() / time.strftime("%Y%m%dT%H%M%SZ", time.gmtime())
            restore_command = commands.restore(self.run.changed_settings, destination)
            self.saves.append([*scope, f"--restore-command={restore_command}", str(prefix)])

    def finish(self) -> Teardown:
        run = self.run
        hint = " To keep it, add `-e lab_converge=true`." if run.step in ("cluster", "deploy") else ""
        if self.saves:
            run.changes.append(f"Would save the data in {os.path.relpath(run.machine.artifacts_dir)}.")
        run.changes += [f"Would delete {description}{hint}" for description in self.descriptions]

        return Teardown(
            saves=self.saves,
            skip_option=commands.skipping([*run.request.skipped_tags, "backup"]),
            announcements=[f"Deleting {description}{hint}" for description in self.descriptions],
            kind_cluster=self.kind_cluster,
            release=self.release,
            namespace=self.namespace,
            local_nodes=self.local_nodes,
        )
