"""The action `decide`. It only translates between Ansible and ../decisions."""

import sys
import traceback
from collections import UserDict
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Any

from ansible.errors import AnsibleError
from ansible.plugins.action import ActionBase
from ansible.template import Templar

sys.path.insert(0, str(Path(__file__).resolve().parents[3]))  # this checkout, even if another one is installed

from roles.decide.decisions.decide import decide
from roles.decide.decisions.request import ROOT, Request, recalled


class ActionModule(ActionBase):
    """Returns the dictionary `lab` for the argument `step`."""

    _requires_connection = False

    def run(self, _: None = None, task_vars: Mapping[str, Any] | None = None) -> dict[str, Any]:
        """Any error becomes a refusal, because `no_log` would hide it."""
        assert task_vars is not None
        if "lab" in task_vars["lab_given_settings"]:
            self._display.error("-e lab=… would replace the lab's own variable. Give yours another name.")
            return {"failed": True}

        try:
            return dict(decide(self._request(task_vars), recalled(task_vars.get("lab_memory", {}))))
        except AnsibleError as error:
            refusal = str(error)
        except Exception:  # noqa: BLE001
            refusal = traceback.format_exc()
        return {"refusal": refusal, "notes": [], "changes": [], "outdated_files": [], "memory": {}}

    def _request(self, task_vars: Mapping[str, Any]) -> Request:
        checkout = Path(task_vars["role_path"]).resolve().parents[1]
        if checkout != ROOT:  # Ansible loads only the first plugin with a name
            raise AnsibleError(f"One run cannot use both {ROOT} and {checkout}. Run their playbooks separately.")

        variables = _Evaluated(task_vars, self._templar)
        return Request(
            step=self._task.args["step"],
            variables=variables,
            given=frozenset(task_vars["lab_given_settings"]),
            named_contexts=dict(_named_contexts(variables, task_vars)),
            all_variables=task_vars,
            tags=task_vars["ansible_run_tags"],
            skipped_tags=task_vars["ansible_skip_tags"],
            is_check=self._task.check_mode,
            is_diff=self._task.diff,
            read_file=self._decrypted,
        )

    def _decrypted(self, file: Path) -> bytes:
        plain_file = self._loader.get_real_file(str(file.resolve()))
        try:
            return Path(plain_file).read_bytes()
        finally:
            self._loader.cleanup_tmp_file(plain_file)


class _Evaluated(UserDict[str, Any]):
    """Evaluates a variable only when it is read, because the user's own may be undefined on this host."""

    def __init__(self, variables: Mapping[str, Any], templar: Templar) -> None:
        super().__init__(variables)
        self._templar = templar

    def __getitem__(self, name: str) -> Any:
        return self._templar.template(self.data[name])


def _named_contexts(variables: Mapping[str, Any], task_vars: Mapping[str, Any]) -> Iterator[tuple[str, str]]:
    """The names in `-e`, the environment or an import's `vars`. Only a standing value may be ignored."""
    without_the_import = task_vars["hostvars"][task_vars["inventory_hostname"]]
    for setting in ("kube_context", "lab_kube_context"):
        context = variables.get(setting)
        is_unset = setting not in variables or (setting == "lab_kube_context" and not context)
        if not is_unset and (setting in task_vars["lab_given_settings"] or without_the_import.get(setting) != context):
            yield setting, str(context)
