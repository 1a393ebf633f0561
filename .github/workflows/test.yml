name: Test

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  make:
    name: make ${{ matrix.target }} (${{ matrix.system }})
    runs-on: ${{ matrix.system }}
    timeout-minutes: 240
    strategy:
      fail-fast: false
      matrix:
        system: [ubuntu-latest]
        target: [test-kind-more, test, --keep-going test-rest, test-root]
        include:
          - {system: macos-latest, target: lab LAB_PLATFORM=local}
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-python@v6
        with:
          python-version: |  # the last one is the default; tests/machines uses the others
            3.11
            3.15
            3.13
          cache: pip
          cache-dependency-path: requirements*.txt
      - uses: actions/setup-go@v6
        with:
          go-version: "1.25"  # the lessons for MIT solutions need testing/synctest
          cache: false  # it needs a go.mod at the root
      - uses: actions/setup-node@v6
        with:
          node-version: "22"  # from 22.18, it runs TypeScript
      - run: |
          sudo apt-get update
          sudo apt-get install -y btrfs-progs etcd-server postgresql prometheus redis-server python3-venv
        if: runner.os == 'Linux'
      - run: go install github.com/rhysd/actionlint/cmd/actionlint@v1.7.12
        if: runner.os == 'Linux'
      - name: Allow user namespaces  # Ubuntu restricts them, and a server with fixed ports needs one for each node
        run: sudo sysctl --ignore kernel.apparmor_restrict_unprivileged_userns=0
        if: runner.os == 'Linux'
      - run: make ${{ matrix.target }}
      - uses: actions/upload-artifact@v6
        if: always()
        with:
          name: artifacts-${{ matrix.system }}-${{ matrix.target }}
          path: artifacts
          if-no-files-found: ignore
