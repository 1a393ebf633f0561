# Publish the lab as a web page. In the settings of the repository, under Pages, select "GitHub Actions" as the source.
name: Pages

on:
  workflow_dispatch:
  push:
    branches: [main]
    paths: [experiments/**, raftlab/**, raft_zmq/**, requirements.txt, tools/images/**]

permissions:
  contents: read
  pages: write
  id-token: write

concurrency:
  group: pages

jobs:
  publish:
    if: github.event.repository.has_pages
    runs-on: ubuntu-24.04  # make.yml explains why runners are pinned
    environment:
      name: github-pages
      url: ${{ steps.deployment.outputs.page_url }}
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-python@v7
        with:
          python-version-file: .python-version
          cache: pip
          cache-dependency-path: |
            requirements.txt
            tools/images/*.txt
      - uses: actions/setup-node@v7
        with:
          node-version: "26"
      - run: make site
      - uses: actions/upload-pages-artifact@v5
        with:
          path: build/site
      - id: deployment
        uses: actions/deploy-pages@v5
