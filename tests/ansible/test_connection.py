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


def test_builtin_module_is_sent_without_the_libraries(play, tmp_path):
    """The program stands in for Python, and reports how much it has to read."""
    python = tmp_path / "python"
    python.write_text("""#!/bin/sh\necho "{\\"size_bytes\\": $(wc -c)}"\n""")
    python.chmod(0o755)
    ping = {"ansible.builtin.ping": {}, "vars": {"ansible_python_interpreter": str(python)}, "register": "sent"}

    done = play(write_playbook(tmp_path, [ping, {"ansible.builtin.debug": {"var": "sent.size_bytes"}}]))

    assert int(re.search(r"sent.size_bytes: (\d+)", done.output)[1]) < 30_000
