"""The lab's connection plugin depends on the text of Ansible's module wrapper, which a new version could change."""

import re

from tests.ansible.conftest import write_playbook

OWN_MODULE = """
from ansible.module_utils.basic import AnsibleModule
AnsibleModule({}).exit_json()
"""


def test_only_builtin_modules_use_the_installed_ansible(play, tmp_path):
    (tmp_path / "library").mkdir()
    (tmp_path / "library" / "own.py").write_text(OWN_MODULE)
    crash = {"ansible.builtin.ping": {"data": "crash"}, "ignore_errors": True}
    tasks = [{"own": {}}, crash, {**crash, "vars": {"ansible_connection": "local"}}]
    done = play(write_playbook(tmp_path, tasks), environment={"ANSIBLE_DISPLAY_TRACEBACK": "error"})
    assert done.returncode == 0, done.output
    files = dict.fromkeys(re.findall(r'File "(.*/ping\.py)"', done.output))
    assert ["payload.zip" in file for file in files] == [False, True]


def test_libraries_are_sent_only_to_a_module_that_may_start_another_python(play, tmp_path):
    """The program stands in for Python, and reports how much it has to read."""
    python = tmp_path / "python"
    python.write_text("""#!/bin/sh\necho "{\\"size_bytes\\": $(wc -c)}"\n""")
    python.chmod(0o755)
    measure = {"vars": {"ansible_python_interpreter": str(python)}, "register": "sent"}
    show = {"ansible.builtin.debug": {"var": "sent.size_bytes"}}
    tasks = [{"ansible.builtin.ping": {}, **measure}, show, {"ansible.builtin.apt": {}, **measure}, show]

    done = play(write_playbook(tmp_path, tasks))

    ping_bytes, apt_bytes = map(int, re.findall(r"sent.size_bytes: (\d+)", done.output))
    assert ping_bytes < 30_000 < apt_bytes
