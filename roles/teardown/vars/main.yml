---
teardown_wait: [--wait, --timeout=180s]
