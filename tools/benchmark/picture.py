"""Draw throughput and latency of this project and of etcd: one panel for writes, one for reads."""

import math
from collections.abc import Callable
from pathlib import Path
from typing import Any

import jinja2

WIDTH, HEIGHT = 460, 360
LEFT, RIGHT, TOP, BOTTOM = 64, WIDTH - 32, 40, HEIGHT - 52  # of the area inside the axes
TICKS = [digit * 10.0**power for power in range(-3, 7) for digit in (1, 2, 5)]


def draw(compared: dict[str, Any]) -> str:
    """Return the SVG for the JSON object of the row `compare`."""
    sides = [cell[side] for cell in compared["cells"] for side in ("ours", "etcd")]
    x, x_ticks = _axis([side["ops_per_s"] for side in sides], LEFT, RIGHT)
    y, y_ticks = _axis([side[kind] for side in sides for kind in ("p50_ms", "p99_ms")], BOTTOM, TOP)
    sizes = {"width": WIDTH, "height": HEIGHT, "left": LEFT, "right": RIGHT, "top": TOP, "bottom": BOTTOM}
    template = jinja2.Template(
        (Path(__file__).parent / "picture.svg.j2").read_text(),
        autoescape=True,
        undefined=jinja2.StrictUndefined,
        trim_blocks=True,
        lstrip_blocks=True,
    )
    return template.render(
        cells=compared["cells"], etcd=compared["etcd"], x=x, y=y, x_ticks=x_ticks, y_ticks=y_ticks, **sizes
    )


def _axis(values: list[float], begin: float, end: float) -> tuple[Callable[[float], float], list[tuple[float, str]]]:
    """Return a function that places a value on a logarithmic axis, and the ticks as places with labels."""
    low = max(tick for tick in TICKS if tick <= min(values))
    high = min(tick for tick in TICKS if tick >= max(values))

    def place(value: float) -> float:
        return round(begin + math.log(value / low) / math.log(high / low) * (end - begin), 1)

    ticks = [tick for tick in TICKS if low <= tick <= high]
    return place, [(place(tick), f"{tick / 1000:g}k" if tick >= 1000 else f"{tick:g}") for tick in ticks]
