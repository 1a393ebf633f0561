"""The conditions of tasks that could hide a failure or delete data. Only slow tests run these cases with Ansible."""

import os

import jinja2
import pytest
import yaml
from jinja2.nativetypes import NativeEnvironment

from roles.simulate.filter_plugins.simulate_filters import FilterModule
from tests.ansible.conftest import ROOT

pytestmark = pytest.mark.smoke


def task(file, name):
    tasks = yaml.safe_load((ROOT / "roles" / file).read_text())
    return next(each for each in tasks if each["name"] == name)


def holds(condition, **variables):
    environment = jinja2.Environment(undefined=jinja2.StrictUndefined, autoescape=True)
    environment.tests["exists"] = os.path.exists
    return environment.compile_expression(condition, undefined_to_none=False)(**variables)


@pytest.mark.parametrize(
    ("verify_code", "failure", "passes"),
    [(0, "", True), (1, "", False), (2, "", False), (0, "The client failed.", False)],
)
def test_lab_passes_only_if_every_step_passed(verify_code, failure, passes):
    results = {"validate_verdict": {"rc": verify_code}}
    conditions = task("validate/tasks/judge.yml", "Check that every step passed")["ansible.builtin.assert"]["that"]

    assert all(holds(each, validate_failure_before=failure, **results) for each in conditions) == passes


@pytest.mark.parametrize(("is_given", "deletes"), [(False, True), (True, False)])
def test_only_a_namespace_that_the_lab_created_is_deleted(is_given, deletes):
    steps = task("raft_release/tasks/clear.yml", "Clear the namespace")["block"]
    (removal,) = (step for step in steps if step["name"] == "Remove the lab's namespace")

    assert holds(removal.get("when", "true"), raft_release_given=is_given) == deletes


def test_safety_tests_without_a_result_fail_the_step_with_their_error():
    store = task("simulate/tasks/main.yml", "Store the result")
    environment = NativeEnvironment(undefined=jinja2.StrictUndefined)
    environment.filters |= FilterModule().filters()
    variables = {"simulate_output": {"stdout": "printed by the student", "stderr": "MemoryError"}}

    for name, template in (store["vars"] | store["ansible.builtin.set_fact"]).items():
        variables[name] = environment.from_string(template).render(variables)

    assert variables["simulate_has_failed"] is True
    assert variables["simulate_result"]["summary"].endswith("MemoryError")


@pytest.mark.parametrize(("converges", "deletes"), [(False, True), (True, False)])
def test_only_a_fresh_run_deletes_the_data(tmp_path, converges, deletes):
    condition = task("local_cluster/tasks/start.yml", "Delete the previous run's data")["when"]

    assert holds(condition, local_cluster_converge=converges, local_cluster_dir=tmp_path) == deletes
