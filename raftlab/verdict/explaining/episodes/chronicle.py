"""All episodes of a run, in the order in which they happened."""

from bisect import bisect_right
from collections.abc import Sequence

from raftlab.verdict.explaining.episodes import disturbances
from raftlab.verdict.explaining.episodes.episode import Episode, joined
from raftlab.verdict.explaining.episodes.leaders import leader_changes
from raftlab.verdict.explaining.episodes.members import member_changes
from raftlab.verdict.explaining.episodes.restarts import restarts
from raftlab.verdict.explaining.episodes.writes import other_writes
from raftlab.verdict.facts import Run
from raftlab.verdict.times import to_unix_s

REACTION_S = 2.0  # nodes react to a fault, or to its end, within this time
STOPPING_S = 0.1  # a node stops this soon after its last act, such as a handover


def chronicle(run: Run, since: str = "", recorded: tuple[str, str] | None = None) -> list[Episode]:
    """Return the run's episodes after `since`, in order. A fault or restart forms one episode with what it led to.

    The writes of the period `recorded` are left out, because the clients' history tells them better.
    """
    causes = [*disturbances.injected_faults(run), *restarts(run), *disturbances.lost_connections(run)]
    effects = [*member_changes(run), *leader_changes(run), *disturbances.repairs(run)]
    causes = _without_overlaps([cause for cause in causes if cause.begin > since])
    changes = _attached([effect for effect in effects if effect.begin > since], causes, REACTION_S)

    borders = [since, *(ts for change in changes for ts in (change.begin, change.end))]
    writes = [found for found in other_writes(run, borders, recorded) if found.begin > since]
    return sorted(_attached(writes, changes, 0.0), key=lambda found: found.begin)


def _without_overlaps(episodes: Sequence[Episode]) -> list[Episode]:
    result: list[Episode] = []
    for found in sorted(episodes, key=lambda found: found.begin):
        if result and found.begin <= result[-1].end:
            result[-1] = joined(result[-1], found)
        else:
            result.append(found)
    return result


def _attached(parts: Sequence[Episode], wholes: Sequence[Episode], late_s: float) -> list[Episode]:
    """Join each part to the latest whole that has begun, unless that has ended more than `late_s` earlier."""
    wholes = sorted(wholes, key=lambda whole: whole.begin)
    begins_s = [to_unix_s(whole.begin) for whole in wholes]

    result = list(wholes)
    for part in parts:
        number = bisect_right(begins_s, to_unix_s(part.end) + STOPPING_S) - 1
        allowed_s = 0.0 if part.is_requested else late_s
        if number >= 0 and to_unix_s(part.begin) <= to_unix_s(wholes[number].end) + allowed_s:
            result[number] = joined(result[number], part)
        else:
            result.append(part)
    return result
