"""Ansible's default output with results in YAML.

Many users have `stdout_callback = yaml` in their settings. That plugin is not part of ansible-core, so Ansible would
exit before the first task.
"""

from typing import Any

from ansible.plugins.callback.default import CallbackModule as AnsibleOutput

DOCUMENTATION = """
name: yaml
type: stdout
short_description: Default output with results in YAML
description: Replaces community.general.yaml.
extends_documentation_fragment: [default_callback, result_format_callback]
"""


class CallbackModule(AnsibleOutput):
    """Sets the result format of the default output."""

    CALLBACK_NAME = "yaml"

    def set_options(self, *arguments: Any, **options: Any) -> None:
        super().set_options(*arguments, **options)
        self.set_option("result_format", "yaml")
