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
    strategy:
      fail-fast: false
      matrix:
        system: [ubuntu-24.04]  # make.yml explains why runners are pinned
        target: [test, --keep-going test-rest, test-root]
        include:
          - {system: macos-26, target: lab LAB_PLATFORM=local}
    uses: ./.github/workflows/make.yml
    with:
      target: ${{ matrix.target }}
      system: ${{ matrix.system }}

  downloaded-tools:
    name: make lab with the tools that it downloads
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-python@v7
        with:
          python-version-file: .python-version
          cache: pip
          cache-dependency-path: |
            requirements.txt
            tools/images/*.txt
      - name: Remove the runner's tools
        run: type -aP kind kubectl helm | xargs sudo rm -f
      - run: make lab LAB_PLATFORM=kind
      - run: ls .venv/bin/kind .venv/bin/kubectl .venv/bin/helm
      - uses: actions/upload-artifact@v7
        if: failure()
        with:
          name: artifacts-downloaded-tools
          path: artifacts
          if-no-files-found: ignore
