"""The report and the browser lab share one palette, in which each hue has one meaning."""

import colorsys
import re
from itertools import combinations

import pytest

from raftlab.browser.build import HERE
from raftlab.verdict.report.page import SOURCES

PALETTE = SOURCES / "palette.css"
COLORS = re.findall(r"--(\w+): light-dark\(#(\w{6}), #(\w{6})\)", PALETTE.read_text())
LIGHT, DARK = ({name: [byte / 255 for byte in bytes.fromhex(both[n])] for name, *both in COLORS} for n in (0, 1))
SAME_MEANING = {"candidate": "election", "term2": "term1", "term3": "term1"}
GRAY_SPREAD_MAX = 0.1  # between the strongest and the weakest channel
TEXT_ON_BACKGROUND = [
    *((ink, "card") for ink in ("text", "soft", "control", "failed", "keyword")),
    *(("card", fill) for fill in ("control", "leader", "term1", "term3")),
    *(("text", fill) for fill in ("follower", "candidate", "term2", "stripe")),
]

in_both_schemes = pytest.mark.parametrize("scheme", [LIGHT, DARK], ids=["light", "dark"])


def contrast(*colors):
    """The contrast ratio of WCAG 2, which ignores the hue."""
    linear = ([((channel + 0.055) / 1.055) ** 2.4 for channel in color] for color in colors)
    darker, lighter = sorted(0.2126 * red + 0.7152 * green + 0.0722 * blue for red, green, blue in linear)
    return (lighter + 0.05) / (darker + 0.05)


def test_pages_take_all_colors_from_the_palette():
    for file in {*SOURCES.iterdir(), *(HERE / "page").iterdir()} - {PALETTE}:
        text = file.read_text()
        assert not re.findall(r"#[\da-f]{6}\b|\b(?:rgba?|hsl|light-dark)\(", text), file
        assert set(re.findall(r"var\(--([\w-]+)\)", text)) <= {*LIGHT, *re.findall(r"--(\w+):", text), "count"}, file


@in_both_schemes
def test_different_meanings_have_different_hues(scheme):
    colorful = {name: color for name, color in scheme.items() if max(color) - min(color) > GRAY_SPREAD_MAX}
    degrees = {name: 360 * colorsys.rgb_to_hsv(*color)[0] for name, color in colorful.items()}
    for first, second in combinations(degrees, 2):
        is_close = abs((degrees[first] - degrees[second] + 180) % 360 - 180) < 20
        assert is_close == (SAME_MEANING.get(first, first) == SAME_MEANING.get(second, second)), (first, second)


@in_both_schemes
def test_palette_works_in_grayscale(scheme):
    for ink, background in TEXT_ON_BACKGROUND:
        assert contrast(scheme[ink], scheme[background]) >= 4.5, (ink, background)
    for role in ("follower", "candidate", "stripe"):
        assert contrast(scheme["leader"], scheme[role]) >= 3, role
    for first, second in combinations(("term1", "term2", "term3"), 2):
        assert contrast(scheme[first], scheme[second]) >= 1.8, (first, second)
