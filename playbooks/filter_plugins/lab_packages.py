"""Tell whether this Ansible has the lab's packages. One that was installed with pipx or apt does not."""

from collections.abc import Callable
from importlib.util import find_spec


def is_importable(package: str) -> bool:
    return find_spec(package) is not None


class FilterModule:
    """Ansible loads the filters from a class with this name."""

    def filters(self) -> dict[str, Callable[[str], bool]]:
        return {"lab_is_importable": is_importable}
