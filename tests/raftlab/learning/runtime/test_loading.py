"""Whatever the grader accepts also runs in experiments, which load a class as real nodes do."""

import importlib
import pickle
import sys

import pytest
from click.testing import CliRunner

from raftlab.cli.experiment import experiment
from raftlab.learning.runtime.load import load_factory
from raftlab.learning.runtime.sources import sources_of
from raftlab.simulation.core.world import World
from tests.raftlab.learning.rafts.generated_designs import name_of, pairwise_designs, source, write
from tests.support.sampling import sweep

DESIGNS = pairwise_designs()
SUBCLASS = """
import decimal, functools
{imports}

class Unusual(MyRaft):
{body}
"""
ONE_SERVER = """
    starts = []

    def __init__(self, me, *arguments, **state):
        {starts}.append(me)
        assert {starts} == [me]
        super().__init__(me, *arguments, **state)
"""
LATE_IMPORT = """
    def on_message(self, *arguments):
        from {module} import starts
        starts.append(self)
        assert starts[0] is self and starts is {same_list}
        super().on_message(*arguments)
"""
EARLY_SAVE = """
    def __init__(self, me, peers, node, **state):
        node.save()
        super().__init__(me, peers, node, **state)
"""
DECIMAL_TIMER = """
    def set_timer(self, seconds):
        self.node.set_timer(decimal.Decimal(seconds))
"""


def unusual(body, imports=""):
    return source({}) + SUBCLASS.format(body=body, imports=imports)


STYLES = {
    "Enum roles": source({"ROLES": "an Enum"}),
    "capitalized roles": source({"ROLES": "capitalized"}),
    "class variable": unusual(ONE_SERVER.format(starts="self.starts")),
    "global of a module": unusual(ONE_SERVER.format(starts="starts"), "from raft_globals import starts"),
    "global of a relative module": unusual(ONE_SERVER.format(starts="starts"), "from .raft_globals import starts"),
    "import only in a method": unusual(LATE_IMPORT.format(module=".raft_globals", same_list="starts")),
    "import repeated in a method": unusual(
        LATE_IMPORT.format(module="raft_globals", same_list="raft_globals.starts"), "import raft_globals"
    ),
    "save before the attributes are set": unusual(EARLY_SAVE),
    "timer that is no float": unusual(DECIMAL_TIMER),
    "method without a name": unusual("    on_timer = functools.partialmethod(MyRaft.on_timer)"),
}


@pytest.fixture(autouse=True)
def _restore_what_loading_changes(monkeypatch, tmp_path):
    monkeypatch.setattr(sys, "excepthook", sys.excepthook)
    monkeypatch.setattr(sys, "path", list(sys.path))
    monkeypatch.chdir(tmp_path)


@pytest.mark.parametrize("style", STYLES)
def test_style_that_the_grader_accepts_elects_a_leader(style, tmp_path):
    file = tmp_path / "my_raft.py"
    file.write_text(STYLES[style], encoding="utf-8")
    (tmp_path / "raft_globals.py").write_text("starts = []", encoding="utf-8")

    world = World.cluster(3, 1, load_factory(file))
    world.run(until_s=2)

    assert world.leader()


def test_lone_server_leaves_the_module_of_its_state_machine_imported(tmp_path):
    """A real node loads its Raft, then its state machine, and then starts the Raft. Pickle looks up the module."""
    (tmp_path / "pickled_bank.py").write_text("class Account: ...", encoding="utf-8")
    make_raft = load_factory(write({}, tmp_path))
    bank = importlib.import_module("pickled_bank")

    World.cluster(1, 1, make_raft).run(until_s=1)

    assert type(pickle.loads(pickle.dumps(bank.Account()))) is bank.Account


def test_image_gets_the_modules_that_a_class_imports_and_no_others(tmp_path):
    needed = {
        "kv/raft.py": "import os, raftlab, timers\nfrom . import log\nfrom kv.rules.votes import grant",
        "kv/timers.py": "def start():\n    import late",
        "kv/late.py": "import timers",
        "kv/log.py": "",
        "kv/rules/__init__.py": "",
        "kv/rules/votes.py": "from ..terms import *",
        "kv/terms.py": "",
    }
    for name, text in (needed | {"kv/notes.py": "", "raftlab/__init__.py": ""}).items():
        (tmp_path / name).parent.mkdir(exist_ok=True)
        (tmp_path / name).write_text(text, encoding="utf-8")

    folder, files = sources_of(tmp_path / "kv/raft.py")

    assert files[0].name == "raft.py"
    assert sorted(str(file.relative_to(folder)) for file in files) == sorted(needed)


def with_a_new_choice(designs):
    """Enough designs to make each choice once. test_generated_designs.py combines the choices."""
    made = set()
    for design in designs:
        if not made >= design.items():
            made |= design.items()
            yield design


@pytest.mark.slow
@pytest.mark.parametrize("design", sweep(with_a_new_choice(DESIGNS), DESIGNS[0]), ids=name_of)
def test_correct_design_passes_an_experiment(design, tmp_path):
    done = CliRunner().invoke(experiment, ["run", "leader-killed", "--raft", str(write(design, tmp_path))])
    assert done.exit_code == 0, done.output
