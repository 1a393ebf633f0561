"""A node's proof that it has the new cluster secret, while it still identifies itself with the old one.

A configuration that is issued during a rotation must accept the old node key at first, and outlives the rotation. So
on each connection with that key, the client sends a random challenge before any request. The answer needs the client's
secret key, which follows only from the new secret. A server with only the retired secret therefore gets no request.
"""

from typing import Final

from raft_zmq.keys.pairs import KeyPair

PROOF: Final = b"proof"  # the first frame of a challenge and of its answer, instead of a header
CHALLENGE_BYTES: Final = 32


def answer(client: KeyPair, challenge: bytes) -> bytes:
    """Return the answer to a challenge of this client."""
    import hmac  # slow import, which most raftctl commands do not need

    return hmac.digest(client.secret, challenge, "sha256")
