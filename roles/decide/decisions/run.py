"""What every decision of a step starts from, and what it adds for the user to read."""

from dataclasses import dataclass, field
from functools import cached_property
from pathlib import Path

import yaml

from roles.decide.decisions import commands, labs, values
from roles.decide.decisions.lab import Lab
from roles.decide.decisions.machine import Machine
from roles.decide.decisions.request import Memory, Request
from roles.decide.decisions.settings import NAMES, Settings, in_file, read


@dataclass
class Run:
    """The run, at the start of one of its steps."""

    request: Request
    memory: Memory
    is_in_site: bool = False
    later_steps: list[str] = field(default_factory=list)  # known only in site.yml

    notes: list[str] = field(default_factory=list)
    changes: list[str] = field(default_factory=list)  # what --check prints
    outdated_files: list[Path] = field(default_factory=list)

    @property
    def step(self) -> str:
        return self.request.step

    @property
    def steps(self) -> list[str]:
        return [self.step, *self.later_steps]

    @cached_property
    def settings(self) -> Settings:
        return read(self.request)

    @cached_property
    def machine(self) -> Machine:
        return Machine(self.request)

    @cached_property
    def containers(self) -> list[labs.Container]:
        return labs.list_containers(self.machine)

    @property
    def all_settings(self) -> commands.Settings:
        return {name: self.request.variables[name] for name in NAMES}

    @cached_property
    def changed_settings(self) -> commands.Settings:
        return commands.changed_from(self.all_settings, in_file())

    @cached_property
    def default_values(self) -> values.Values:
        return dict(yaml.safe_load((self.machine.chart_dir / "values.yaml").read_bytes()))

    @cached_property
    def changed_values(self) -> values.Values:
        """The user's values for the chart, without defaults that were merely copied."""
        given = self.settings.chart_values
        return values.changed_values(given, self.default_values) if given else {}

    def skip(self, reason: str) -> Lab:
        """A step that the user has asked for by name says why it does nothing."""
        if not self.is_in_site or self.step in self.request.tags:
            self.notes.append(reason)
        return Lab(skipped=True)
