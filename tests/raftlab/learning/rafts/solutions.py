"""Complete solutions in the languages other than Python."""

import re
from pathlib import Path

from raftlab.learning.runtime.languages import TEMPLATES

SOLUTIONS = Path(__file__).with_name("languages")
# The first and the last line of the part that a student writes.
BEGIN = re.compile(r"^ *(/\*\*|///) Called once at startup, after the persisted state has been loaded\.", re.MULTILINE)
END = re.compile(r"^ *(// -- What the node does|// -- Messages|/// Add an entry to the log)", re.MULTILINE)
RUST_FIELDS = {
    "    node: Node,\n}": "    node: Node,\n    votes: Vec<String>,\n    next_index: Numbers,\n"
    "    match_index: Numbers,\n}\ntype Numbers = std::collections::HashMap<String, u64>;\n",
    "node: Node::default(),\n    }": "node: Node::default(),\n"
    "        votes: vec![],\n        next_index: Numbers::new(),\n        match_index: Numbers::new(),\n    }",
}


def whole_raft(suffix):
    """The template with a Raft that has the rules of lessons 1 and 2."""
    template = (TEMPLATES / f"my_raft{suffix}").read_text()
    begin, end = BEGIN.search(template).start(), END.search(template).start()
    source = template[:begin] + (SOLUTIONS / f"my_raft{suffix}").read_text() + "\n" + template[end:]
    for old, new in RUST_FIELDS.items() if suffix == ".rs" else ():
        assert old in source
        source = source.replace(old, new, 1)
    return source
