"""Which steps of site.yml are still to come. A playbook that runs alone knows of no other."""

from roles.decide.decisions.request import RefusalError, Request
from roles.decide.decisions.run import Run

STEPS = ("preflight", "build", "simulate", "cluster", "deploy", "scenario", "collect_logs", "validate", "experiment")

_STEPS_FOR_OUR_NODES = ("simulate", "deploy", "scenario", "collect_logs", "validate")
_TAGS_OF_ANSIBLE = ("all", "always", "tagged", "untagged")


def enter_step(run: Run) -> bool:
    """Tell the run which steps follow. Returns False if site.yml omits this one."""
    memory = run.memory
    if run.request.variables.get("lab_is_whole"):
        _begin(run)

    if run.step in memory.omitted_steps:
        memory.omitted_steps.remove(run.step)
        return False

    run.is_in_site = memory.later_steps[:1] == [run.step]
    if run.is_in_site:
        del memory.later_steps[0]
        run.later_steps = list(memory.later_steps)
    return True


def _begin(run: Run) -> None:
    run.memory.later_steps = _selected_steps(run.request)
    run.memory.has_checked_inputs = False
    # preflight.yml gets here even if the tags omit it.
    run.memory.omitted_steps = [] if "preflight" in run.memory.later_steps else ["preflight"]
    omit(run, _STEPS_FOR_OUR_NODES if run.request.variables.get("lab_server") else ("experiment",))


def _selected_steps(request: Request) -> list[str]:
    if unknown := [tag for tag in request.tags if tag not in (*STEPS, *_TAGS_OF_ANSIBLE)]:
        raise RefusalError(f"Unknown tag: {' or '.join(unknown)}. The valid tags are {', '.join(STEPS)}.")

    is_all = "all" in request.tags or "tagged" in request.tags
    return [step for step in STEPS if (is_all or step in request.tags) and step not in request.skipped_tags]


def omit(run: Run, steps: tuple[str, ...]) -> None:
    memory = run.memory
    memory.omitted_steps += [step for step in memory.later_steps if step in steps]
    memory.later_steps = [step for step in memory.later_steps if step not in steps]
