# Tries new random inputs every night, and runs what is too slow for a pull request: all tests, and mutants.
name: Scheduled

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  test-all:
    uses: ./.github/workflows/make.yml
    with:
      target: --keep-going test-all

  lab-on-arm:
    uses: ./.github/workflows/make.yml
    with:
      target: lab LAB_PLATFORM=kind
      system: ubuntu-24.04-arm

  test:
    name: ${{ matrix.name }}
    runs-on: ubuntu-24.04  # make.yml explains why runners are pinned
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        include:
          - name: new seeds for the nodes
            command: .venv/bin/raftlab simulate --seeds 1000 --first-seed "${GITHUB_RUN_NUMBER}00000"
          - name: new seeds for the core
            command: .venv/bin/raftlab simulate --core --seeds 5000 --first-seed "${GITHUB_RUN_NUMBER}00000"
          - name: new seeds for the verdict
            command: .venv/bin/python -m tests.raftlab.verdict.test_true_verdicts "${GITHUB_RUN_NUMBER}00000" 1000
          - name: new generated examples
            command: >-
              RAFT_POWER_CUTS=5000 .venv/bin/pytest -n 4 --hypothesis-profile random
              -m "fast or (hypothesis and not nightly)"
          - name: fuzzing
            command: make fuzz FUZZ_SECONDS=600
          - name: mutants of the core
            command: make mutants PACKAGE=raft_zmq/core MUTANTS=--floor=95
          - name: mutants of the state machine
            command: make mutants PACKAGE=raft_zmq/state_machine MUTANTS=--floor=90
          - name: mutants of the requests
            command: make mutants PACKAGE=raft_zmq/requests MUTANTS=--floor=90
          - name: mutants of the checks
            command: make mutants PACKAGE=raftlab/verdict/checks MUTANTS=--floor=75
          - name: mutants of the experiments' verdicts
            command: make mutants PACKAGE=raftlab/experiments/judging MUTANTS=--floor=90
          - name: mutants of the last backup
            command: make mutants PACKAGE=raftlab/clusters/backups MUTANTS=--floor=85
          - name: mutants of the collector
            command: make mutants PACKAGE=raftlab/clusters/evidence MUTANTS=--floor=60
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-python@v7
        with:
          python-version-file: .python-version
          cache: pip
          cache-dependency-path: |
            requirements*.txt
            tools/images/*.txt
      - uses: actions/setup-go@v7
        with:
          go-version: "1.27"
          cache: false  # it needs a go.mod at the root
      - name: Continue with the inputs that the fuzzer has found so far
        if: matrix.name == 'fuzzing'
        uses: actions/cache@v6
        with:
          path: build/fuzz
          key: fuzz-${{ github.run_id }}
          restore-keys: fuzz-
      - name: Allow user namespaces  # Ubuntu restricts them, and a server with fixed ports needs one for each node
        run: sudo sysctl --ignore kernel.apparmor_restrict_unprivileged_userns=0
      - run: make dev
      - run: ${{ matrix.command }}
      - uses: actions/upload-artifact@v7
        if: failure()
        with:
          name: ${{ matrix.name }}
          path: |
            artifacts
            build/fuzz/*-crash-*
            build/fuzz/*-timeout-*
          if-no-files-found: ignore
