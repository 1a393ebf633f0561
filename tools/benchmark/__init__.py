"""The benchmark of docs/operate/performance.md: `python -m tools.benchmark`. Its parts are in rows/."""
