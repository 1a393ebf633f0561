"""Recognize a template that contains no work, whichever version has written it."""

import hashlib
import re
from pathlib import Path

# Never remove a digest, because students keep their copies of old templates.
TEMPLATE_DIGESTS = {
    ".py": [
        "d4accf62dc0c",
        "d72af6462854",
        "e710b4e9e0e4",
        "8c48cd5b3f28",
        "30163526f97e",
        "cf03fd9d7026",
        "8205899fa38e",
        "50e5823b48c3",
        "989ca336af5b",
    ],
    ".go": ["3f228e4a224e", "547622a78c26"],
    ".java": ["2429ee3e01cb", "8becdafc7f9f", "23f8e18adf39", "6eccead4f25c"],
    ".rs": ["f146bce2ab57", "d4e43ce19231"],
    ".ts": ["a9cd17bd6afd", "e2f142eb0588", "42fdc4dbdc29", "35d73c2933d3"],
}
COMMENT = re.compile(rb"(#|//).*")
NOT_A_WORD = re.compile(rb"\W+")


def is_untouched(file: Path) -> bool:
    known = TEMPLATE_DIGESTS.get(file.suffix.lower())
    return known is not None and digest(file.read_bytes()) in known


def digest(source: bytes) -> str:
    """Hash only the code's words, so that neither a formatter nor a name in a comment changes the result."""
    words = NOT_A_WORD.sub(b"", COMMENT.sub(b"", source))
    return hashlib.sha256(words).hexdigest()[:12]
