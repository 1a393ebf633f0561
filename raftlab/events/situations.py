"""The situations of a run, numbered and timed as in its report."""

from collections.abc import Sequence
from typing import NamedTuple

from raftlab.checker.explaining.fault_words import describe, faults_of
from raftlab.checker.facts import Reached, Run
from raftlab.checker.times import seconds, to_unix_s, with_run_times
from raftlab.checker.words import capitalized, utc

NEVER = "9999"  # sorts after every timestamp


class Situation(NamedTuple):
    """A period from `begin` up to `end`. `about` says what the lab did, and what Raft had to do."""

    number: int
    title: str
    begin: str
    end: str
    about: str = ""


def zero_of(run: Run, first_ts: str) -> float:
    """The Unix time that the report shows as 0 s."""
    scenario_begin = run.fault_scenario.begin if run.fault_scenario else ""
    period_begin = run.period.begin if run.period else ""
    return round(to_unix_s(run.zero_ts or scenario_begin or period_begin or first_ts), 3)


def situations_of(run: Run) -> list[Situation]:
    """Those of the lab's fault scenario. Runs of 0.4.0 and earlier did not record their times."""
    scenario = run.fault_scenario
    if scenario is None:
        return []

    timed = [found for found in (*scenario.reached, scenario.stopped_in) if found and found.begin]
    if timed and scenario.end and run.client:
        timed.append(Reached("the client's scenario", "", (), scenario.end, action="Ran the steps in the client log."))
    return [
        Situation(number, capitalized(found.title), found.begin, found.end or NEVER, f"{found.action} {found.duty}")
        for number, found in enumerate(timed, start=1)
    ]


def faults_as_situations(run: Run, zero_s: float) -> list[Situation]:
    """For a run without situations, such as an experiment. The nodes react to a fault's end too, so it has no gaps."""
    faults = faults_of(run)
    situations = []
    for number, fault in enumerate(faults, start=1):
        end = next((later.ts for later in faults[number:] if later.ts > max(fault.ts, fault.end_ts)), NEVER)
        title = with_run_times(describe(fault), utc(zero_s), 0.0).removesuffix(".")
        situations.append(Situation(number, title, fault.ts, end))
    return situations


def heading(situation: Situation, zero_s: float) -> str:
    return f"Situation {situation.number}: {situation.title} (at {seconds(to_unix_s(situation.begin) - zero_s)})"


def listing(situations: Sequence[Situation]) -> str:
    return "\n".join(f"{situation.number:4}  {situation.title}" for situation in situations)
