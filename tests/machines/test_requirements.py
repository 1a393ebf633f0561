"""The requirements install without a compiler on every supported platform, and the lab's are small."""

import re
import subprocess

import pytest
import uv

from tests import ROOT
from tests.machines.conftest import PYTHONS
from tests.support.sampling import sweep

PLATFORMS = ("x86_64-apple-darwin", "aarch64-apple-darwin", "x86_64-manylinux_2_28", "aarch64-manylinux_2_28")


def pins(name):
    text = (ROOT / name).read_text()
    included = [pin for file in re.findall(r"(?m)^--requirement (.+)", text) for pin in pins(file)]
    return included + re.findall(r"(?m)^\w\S*==.*", text)


def resolve(requirements, platform, python):
    options = ("--only-binary=:all:", f"--python-platform={platform}", f"--python-version={python}")
    command = [uv.find_uv_bin(), "pip", "compile", "--quiet", *options, "-"]
    return subprocess.run(command, input="\n".join(requirements), capture_output=True, text=True)


@pytest.mark.parametrize("python", sweep([PYTHONS[0], PYTHONS[-1]], PYTHONS[-1]))
@pytest.mark.parametrize("platform", sweep(PLATFORMS, "aarch64-apple-darwin"))
def test_every_requirement_has_a_wheel(platform, python):
    done = resolve(pins("requirements.txt") + pins("requirements-dev.txt"), platform, python)
    assert done.returncode == 0, done.stderr


def test_lab_needs_no_test_tool():
    lab, dev = ({pin.partition("==")[0] for pin in pins(name)} for name in ("requirements.txt", "requirements-dev.txt"))
    assert {"pytest", "atheris", "ruff", "mypy", "ansible-lint"} <= dev - lab
