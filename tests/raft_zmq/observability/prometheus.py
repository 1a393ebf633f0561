"""A real Prometheus that watches nodes with the alert rules of the chart."""

import json
import re
import subprocess
import urllib.error
import urllib.request
from collections.abc import Sequence
from pathlib import Path

import yaml

from raft_zmq.local.ports import HOST, free_ports
from tests import ROOT
from tests.support.waiting import wait_until

ALERTS = ROOT / "chart" / "files" / "alerts.yaml"


class Prometheus:
    """It scrapes the nodes at these HTTP ports. `shortened` rules need seconds where the others need minutes."""

    def __init__(self, folder: Path, http_ports: Sequence[int], *, shortened: bool = True) -> None:
        (port,) = free_ports(1)
        folder.mkdir(exist_ok=True)
        rules = ALERTS.read_text()
        (folder / "rules.yaml").write_text(_shorten(rules) if shortened else rules)
        interval = "1s" if shortened else "15s"
        targets = [f"{HOST}:{http_port}" for http_port in http_ports]
        settings = {
            "global": {"scrape_interval": interval, "scrape_timeout": interval, "evaluation_interval": interval},
            "rule_files": ["rules.yaml"],
            "scrape_configs": [{"job_name": "raft", "static_configs": [{"targets": targets}]}],
        }
        (folder / "prometheus.yaml").write_text(yaml.safe_dump(settings))
        self._url = f"http://{HOST}:{port}"
        options = [f"--config.file={folder}/prometheus.yaml", f"--storage.tsdb.path={folder}/data"]
        command = ["prometheus", *options, f"--web.listen-address={HOST}:{port}", "--log.level=error"]
        self._process = subprocess.Popen(command)

    def firing(self) -> set[str]:
        """The names of the alerts that fire now."""
        try:
            with urllib.request.urlopen(f"{self._url}/api/v1/alerts", timeout=5) as response:
                alerts = json.load(response)["data"]["alerts"]
        except urllib.error.HTTPError as not_ready:
            not_ready.close()
            return {"starting"}
        except OSError:
            return {"starting"}
        return {alert["labels"]["alertname"] for alert in alerts if alert["state"] == "firing"}

    def expect(self, *names: str) -> None:
        """Wait until exactly these alerts fire."""
        wait_until(lambda: self.firing() == set(names), f"the alerts {names or 'to end'}")

    def stop(self) -> None:
        self._process.terminate()
        self._process.wait()


def _shorten(rules: str) -> str:
    for pattern, short in ((r"for: \w+", "for: 1s"), (r"\[\d+[md]\]", "[15s]"), (r"\d+ \* 86400", "10")):
        rules = re.sub(pattern, short, rules)
    return rules
