"""Which of kind, helm and kubectl the lab must install."""

import platform
import re
from collections.abc import Collection

from roles.decide.decisions.lab import Tool
from roles.decide.decisions.request import RefusalError
from roles.decide.decisions.run import Run

_VERSION_ARGUMENTS = {"kind": ["version"], "helm": ["version", "--short"], "kubectl": ["version", "--client"]}
_ARCHITECTURES = {"x86_64": "amd64", "aarch64": "arm64"}


def missing(run: Run, names: Collection[str] = _VERSION_ARGUMENTS) -> list[Tool]:
    """Those of `tools_wanted` for which PATH has no suitable version."""
    system = f"{platform.system().lower()}-{_ARCHITECTURES.get(platform.machine(), platform.machine())}"
    tools = []
    for wanted in run.request.variables["tools_wanted"]:
        name, version, oldest = wanted["name"], wanted["version"], wanted["at_least"]
        if name not in names or _numbers(oldest) <= _installed_version(run, name) < _numbers(wanted["below"]):
            continue
        if system not in wanted["sha256"]:
            raise RefusalError(f"The lab has no download of {name} for {system}. Put {name} {version} on PATH.")

        run.changes.append(f"Would install {name} {version} in {run.machine.tools_dir}.")
        tools.append(
            Tool(name=name, version=version, at_least=oldest, platform=system, sha256=wanted["sha256"][system])
        )
    return tools


def _installed_version(run: Run, name: str) -> list[int]:
    found = re.search(r"\d+\.\d+\.\d+", run.machine.ask(name, *_VERSION_ARGUMENTS[name]).stdout)
    return _numbers(found[0]) if found else []


def _numbers(version: str) -> list[int]:
    return [int(part) for part in version.split(".")]


def helm_upgrade_options(run: Run) -> list[str]:
    """Helm 4 overrides changes by kubectl only with the second option, which needs the first if Helm 3 installed."""
    return ["--server-side=true", "--force-conflicts"] if _installed_version(run, "helm") >= [4] else []
