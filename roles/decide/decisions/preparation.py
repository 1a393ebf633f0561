"""The steps that provide tools and images."""

import re

from roles.decide.decisions import commands, images, inputs, tools
from roles.decide.decisions.lab import Lab
from roles.decide.decisions.request import RefusalError
from roles.decide.decisions.run import Run
from roles.decide.decisions.target import Target


def preflight(run: Run, target: Target) -> Lab:
    """Some checks need the tools. If one is missing, the next step makes all checks, before it changes anything."""
    missing = [] if target.platform == "local" else tools.missing(run)
    if not missing:
        inputs.check(run, target)
    elif run.request.is_check:
        run.changes.append("Would check the inputs, once the tools are installed.")
        run.memory.has_checked_inputs = True
    return Lab(tools=missing)


def install_tools(run: Run, _: Target) -> Lab:
    return Lab(tools=tools.missing(run))


def build(run: Run, target: Target) -> Lab:
    if target.platform == "local":
        return run.skip("Local nodes do not need images.")

    registry = images.plan_registry(run, target)
    return Lab(registry=registry, images=images.plan(run, target), image_registry=target.registry)


def publish(run: Run, _: Target) -> Lab:
    registry = run.settings.registry
    if not re.fullmatch("[a-zA-Z0-9.:_/-]+[^/]", registry):
        raise RefusalError(
            f"publish: expected the address of a registry, found '{registry}'. "
            f"Example: `{commands.make('publish')} REGISTRY=registry.example.org/team`."
        )
    if run.machine.engine.returncode:
        raise RefusalError(f"publish: expected a container engine to build images, but {run.machine.engine_error}.")

    lab = Lab(tools=tools.missing(run, ["helm"]), image_registry=registry)
    if "images" not in run.request.skipped_tags:
        lab["images"] = images.plan(run, Target(registry=registry))
        architecture = lab["images"]["architecture"]
        run.notes.append(f"The images are for linux/{architecture}. DOCKER_DEFAULT_PLATFORM selects another platform.")

    run.changes.append(f"Would package the chart in {run.machine.build_dir}.")
    return lab
