"""The person who follows the manual, and what that person expects of the release."""

import random
import time
from collections.abc import Iterable
from pathlib import Path
from typing import Any

import yaml

from tests.docs.manual import Step
from tests.kind.release import Release
from tests.kind.sequences.nodes import Nodes
from tests.kind.sequences.shop import HANDOVER_S, Shop
from tests.kind.terminal import Terminal

PAUSE_RANGE_S = (0.5, 3.0)


class Admin:
    """Enters commands with pauses between them, and edits the values file."""

    def __init__(self, context: str, folder: Path, seed: int) -> None:
        self.rng = random.Random(seed)
        self.terminal = Terminal(folder)
        self.values_file = folder / "my-values.yaml"
        self.nodes = Nodes(context, "raft")
        self.shop = Shop(Release(context, "store"))

        self.clients = ["shop"]
        self.retired_configurations: dict[str, str] = {}
        self.markers: list[str] = []  # keys that were written between the procedures

    def follow(self, steps: Iterable[Step], pause_s: float = 0) -> None:
        """Perform the steps, and pause after each: for `pause_s`, or else at random."""
        for step in steps:
            self._perform(step)
            time.sleep(pause_s or self.rng.uniform(*PAUSE_RANGE_S))
            self.shop.read_invoices()  # the next step may delete a pod with its log

    def follow_without_downtime(self, steps: Iterable[Step]) -> None:
        """Perform the steps, and check that the application works after each."""
        for step in steps:
            self.follow([step])
            self.shop.wait_for_invoice(HANDOVER_S)

    def _perform(self, step: Step) -> None:
        if step.is_values:
            self.edit_values(yaml.safe_load(step.text))
        else:
            if step.text.startswith("until "):  # it waits for a new client to reach the pods
                self.nodes.wait_for_keys()
            self.terminal.enter(step.text)

    def values(self) -> dict[str, Any]:
        return yaml.safe_load(self.values_file.read_text())

    def edit_values(self, changes: dict[str, Any]) -> None:
        self.values_file.write_text(yaml.safe_dump(_merged(self.values(), changes)))

    def node_names(self) -> list[str]:
        return [f"raft-{number}" for number in range(self.values().get("replicas", 3))]

    def configuration(self, client: str) -> str:
        return (self.terminal.folder / f"{client}.client.yaml").read_text()

    def retire_key(self, client: str) -> None:
        """Expect that the client's present configuration is rejected from now on."""
        self.retired_configurations[f"{client} at {self.markers[-1]}"] = self.configuration(client)

    def write_marker(self) -> None:
        marker = f"marker-{len(self.markers):03}"
        self.nodes.raftctl("put", marker, "written")
        self.markers.append(marker)


def _merged(old: Any, new: Any) -> Any:
    if isinstance(old, dict) and isinstance(new, dict):
        return old | {key: _merged(old.get(key), value) for key, value in new.items()}
    return new
