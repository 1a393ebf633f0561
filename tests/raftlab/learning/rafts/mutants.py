"""Mutants of examples/my_raft.py: those of mutmut's operators, and one without each call or assignment."""

import re
from collections import Counter
from collections.abc import Iterator
from functools import cache

import libcst
from libcst import matchers
from mutmut.mutation.mutators import mutation_operators

from tests import ROOT

SOLUTION = ROOT / "examples" / "my_raft.py"
REMOVABLE = matchers.Expr(matchers.Call()) | matchers.Assign() | matchers.AugAssign() | matchers.Del()
# The lesson that teaches a piece of code, by a pattern for its method and line. The first match wins.
TAUGHT_IN = (
    (1, r"^on_append_entries .*(False, 0|become_follower|election_timer|request.term <)"),
    (2, r"^last_possible_match|False, hint"),
    (7, r"[Cc]onfiguration|may_change|setdefault|its own removal|was removed|break$"),
    (6, r"snapshot|log\[0\]\.index"),
    (5, r'read|round|b""'),
    (4, r"term_at\(index\) != self.current_term"),
    (3, r"save\(\)|= voted_for"),
    (2, r"[Aa]ppend|match|entries|commit|command|term_at|truncate|next_index|up_to_date"),
    (1, ""),
)
# Mutants that break a rule from another lesson than the rest of their line
BREAKS_RULE_OF = {
    "append_as_leader: self.send_to_all() -> pass": 1,  # no first heartbeat; commands may wait for the next one
    "count_votes: self.log[-1].index + 1 -> self.log[-1].index - 1": 1,  # no heartbeat if the log is empty
    "send_entries: -1 -> +1": 6,  # these two raise only if a snapshot has emptied the log
    "send_entries: 1 -> 2": 6,
}


def replacements(node: libcst.CSTNode) -> Iterator[libcst.CSTNode]:
    for kind, _, operator in mutation_operators:
        if isinstance(node, kind):
            yield from operator(node)
    if matchers.matches(node, REMOVABLE):
        yield libcst.Pass()


def nodes_in(node: libcst.CSTNode) -> Iterator[libcst.CSTNode]:
    if not isinstance(node, libcst.Annotation):
        yield node
        for child in node.children:
            yield from nodes_in(child)


@cache
def mutants() -> dict[str, str]:
    """The sources by name, such as "truncate: index <= last -> index < last". Repeated names are numbered."""
    module = libcst.parse_module(SOLUTION.read_text(encoding="utf-8"))
    found, seen = {}, Counter()
    for method in matchers.findall(module, matchers.FunctionDef()):
        for node in nodes_in(method.body):
            for new in replacements(node):
                before, after = (" ".join(module.code_for_node(each).split()) for each in (node, new))
                name = f"{method.name.value}: {before} -> {after}"
                seen[name] += 1
                found[name if seen[name] == 1 else f"{name} ({seen[name]})"] = method, node, new
    source = module.code

    def code(method):
        return libcst.Module([libcst.ClassDef(libcst.Name("_"), libcst.IndentedBlock([method]))]).code.split("\n", 1)[1]

    return {
        name: source.replace(code(method), code(method.deep_replace(node, new)))
        for name, (method, node, new) in found.items()
    }


def lesson_of(name: str, source: str) -> int:
    """The lesson in which this mutant must lose a point."""
    lines = zip(SOLUTION.read_text(encoding="utf-8").splitlines(), source.splitlines(), strict=False)
    place = f"{name.partition(':')[0]} {next(old for old, new in lines if old != new)}"
    return BREAKS_RULE_OF.get(name) or next(lesson for lesson, pattern in TAUGHT_IN if re.search(pattern, place))
