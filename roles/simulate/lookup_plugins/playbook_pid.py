"""The lookup `playbook_pid`: the process ID of ansible-playbook."""

import multiprocessing
import os

from ansible.plugins.lookup import LookupBase


class LookupModule(LookupBase):
    """Ansible finds a lookup by the name of its file."""

    def run(self, *_: object, **__: object) -> list[str]:
        parent = multiprocessing.parent_process()  # a task's templates are evaluated in a worker process
        return [str(parent.pid if parent else os.getpid())]
