"""The benchmark of docs/operate/performance.md: `python -m tests.performance`. Its parts are in rows/."""
