"""Watches and locks survive cluster outages by logging the error and retrying."""

from raft_zmq.client.steps import Steps
from raft_zmq.errors import NotDoneError, OutcomeUnknownError, RaftLabError, RejectedError

RETRY_S = 0.2
_TEMPORARY_KINDS = ("disk_full", "memory_full", "not_ready")


def is_outage(error: RaftLabError | None) -> bool:
    """Whether a later attempt may succeed."""
    is_temporary = isinstance(error, RejectedError) and error.kind in _TEMPORARY_KINDS
    return is_temporary or isinstance(error, NotDoneError | OutcomeUnknownError)


def pause_or_raise(error: RaftLabError, what: str) -> Steps[None]:
    """Pause before the next attempt. Raises the error if a retry cannot help."""
    if not is_outage(error):
        raise error
    warn_of_retry(error, what)
    yield RETRY_S


def warn_of_retry(error: RaftLabError, what: str) -> None:
    import logging  # slow import

    logging.getLogger("raft_zmq.client").warning("Retrying %s: %s", what, error)
