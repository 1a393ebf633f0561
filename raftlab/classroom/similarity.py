"""Flag submissions that are nearly identical to the public example or to each other. Grades are not affected.

Sources are compared by runs of tokens (n-grams), ignoring comments, layout, string contents and identifier names.
"""

import keyword
import re
import zlib
from collections import Counter, defaultdict
from collections.abc import Mapping
from functools import cache
from pathlib import Path

from raftlab.base.lab_files import LAB_FILES
from raftlab.learning.new import SERVICE_TEMPLATE, TEMPLATE
from raftlab.learning.runtime.languages import TEMPLATES

EXAMPLES = LAB_FILES / "examples"
PUBLIC = ("my_raft.py", "my_raft.go", "my_service.py")

RUN_TOKENS = 12
SHARE_MIN = 0.8  # fraction of a submission's runs that must also occur in the other source
RUNS_MIN = 150  # shorter solutions resemble each other even without copying
SOURCE_BYTES_MAX = 1 << 18  # longer sources are truncated
NAMES_MAX = 3

KEYWORDS = {*keyword.kwlist, "func", "fn", "let", "var", "const", "switch", "case", "match", "range", "new"}
STRING_WORD_OR_SIGN = r"""(?P<string>"(?:\\.|[^"\\\n]){0,999}"|'(?:\\.|[^'\\\n]){0,999}')|(?P<word>\w+)|\S"""
PYTHON = re.compile(r"(?P<comment>#.*|(?s:\"{3}.*?(?:\"{3}|\Z)|'{3}.*?(?:'{3}|\Z)))|" + STRING_WORD_OR_SIGN)
OTHERS = re.compile(r"(?P<comment>//.*|(?s:/\*.*?(?:\*/|\Z)))|" + STRING_WORD_OR_SIGN)
LOADS = re.compile(r"examples|EXAMPLES|glob\(|walk\(")  # ways to reach the examples in the installed package

Runs = frozenset[int]


def runs_of(source: Path) -> Runs:
    """The hashes of the token runs in the source and in any example that it loads, excluding the templates."""
    code = "".join(each[0] for each in _tokens(source))
    loaded = [EXAMPLES / f"{name}.py" for name in ("my_raft", "my_service") if name in code and LOADS.search(code)]
    return frozenset().union(*map(_all_runs, [source, *loaded])) - _template_runs()


def _tokens(source: Path) -> list[re.Match[str]]:
    with source.open("rb") as content:
        text = content.read(SOURCE_BYTES_MAX).decode(errors="replace")
    syntax = PYTHON if source.suffix.lower() == ".py" else OTHERS
    return [token for token in syntax.finditer(text) if not token["comment"]]


def _all_runs(source: Path) -> Runs:
    tokens = [each[0] if each[0] in KEYWORDS else each.lastgroup or each[0] for each in _tokens(source)]
    starts = range(len(tokens) - RUN_TOKENS + 1)
    return frozenset(zlib.crc32(" ".join(tokens[start : start + RUN_TOKENS]).encode()) for start in starts)


@cache
def _template_runs() -> Runs:
    return frozenset().union(*map(_all_runs, [TEMPLATE, SERVICE_TEMPLATE, *TEMPLATES.glob("my_raft.*")]))


def similar(submissions: list[tuple[str, Runs]]) -> list[str]:
    """For each submission, the sources that contain most of its code, such as "Ana (93%)", or ""."""
    examples = [("the public example", runs_of(EXAMPLES / name)) for name in PUBLIC if (EXAMPLES / name).exists()]
    sources = [*examples, *submissions]
    owners = defaultdict(list)
    for number, (_, runs) in enumerate(sources):
        for run in runs:
            owners[run].append(number)
    remarks = []
    for number, (_, runs) in enumerate(submissions, len(examples)):
        shared = Counter(owner for run in runs for owner in owners[run] if owner != number)
        shares = {owner: count / len(runs) for owner, count in shared.items() if count >= SHARE_MIN * len(runs)}
        public = {owner: share for owner, share in shares.items() if owner < len(examples)}
        # Two copies of the example are no evidence that one student copied from the other.
        remarks.append(_remark(public or shares, sources) if len(runs) >= RUNS_MIN else "")
    return remarks


def _remark(shares: Mapping[int, float], sources: list[tuple[str, Runs]]) -> str:
    closest = sorted(shares, key=lambda owner: (-shares[owner], owner))
    names = ", ".join(f"{sources[owner][0]} ({shares[owner]:.0%})" for owner in closest[:NAMES_MAX])
    return f"{names} and {len(closest) - NAMES_MAX} more" if len(closest) > NAMES_MAX else names
