# Tests the server on every push for lost writes and other anomalies.
# The results appear on the run's summary page, and the artifact contains a report for each experiment.
name: Raft

on: [push]

permissions:
  contents: read

jobs:
  experiments:
    runs-on: ubuntu-latest
    timeout-minutes: 6
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-python@v7
        with:
          python-version: "3.14"
      - name: Allow user namespaces  # Ubuntu restricts them, and a server with fixed ports needs one for each node
        run: sudo sysctl --ignore kernel.apparmor_restrict_unprivileged_userns=0
        if: runner.environment == 'github-hosted'
      - run: pip install "@PACKAGE@"
      # Build or install the server and its client program here. If it takes over a minute, raise timeout-minutes.
      # - run: go build -o srvraft srvraft.go
      - run: >-
          timeout --signal=INT 210s raftlab experiment run all --server @SERVER@ --time-limit 3m --json
          > result.json || true
      # Fails if an experiment failed, if none passed, or on an error. Running out of time is only a warning.
      - name: Result
        shell: python
        run: |
          import json, os
          result = json.load(open("result.json"))
          with open(os.environ["GITHUB_STEP_SUMMARY"], "a") as page:
              print(result["markdown"], file=page)
          statuses = {one["status"] for one in result["experiments"]}
          rest = [one["name"] for one in result["experiments"] if one["status"] not in ("passed", "failed")]
          if rest or result["error"]:
              print("::warning title=Not checked::" + ", ".join(rest + result["error"].splitlines()[:1]))
          crashed = bool(result["error"]) and not result["interrupted"]
          raise SystemExit("failed" in statuses or "passed" not in statuses or crashed)
      - uses: actions/upload-artifact@v7
        if: always()
        with:
          name: raft
          path: artifacts/experiments
