"""Update all reference pages."""

from tools.reference.pages import GENERATORS, ROOT, current_text

for page in GENERATORS:
    (ROOT / page).write_text(current_text(page), encoding="utf-8")
