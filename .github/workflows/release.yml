# A tag such as v1.2.3 publishes the images and the chart to this repository's registry, and a release with the wheel.
name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: write
  packages: write

jobs:
  test-on-kind:
    strategy:
      matrix:
        target: [test-kind, test-kind-more]
    uses: ./.github/workflows/make.yml
    with:
      target: ${{ matrix.target }}

  publish:
    needs: test-on-kind
    runs-on: ubuntu-latest
    timeout-minutes: 30
    env:
      GH_TOKEN: ${{ github.token }}
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-python@v6
        with:
          python-version: "3.13"
      - name: Check that the tag is the chart's version
        run: |
          version=$(awk '$1 == "version:" {print $3}' chart/Chart.yaml)
          if [ "$GITHUB_REF_NAME" != "v$version" ]; then
            echo "Expected the tag v$version, found $GITHUB_REF_NAME. Set the version in chart/Chart.yaml first."
            exit 1
          fi
      - name: Log in  # the name of an image must be in lowercase
        run: |
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          echo "HELM_REGISTRY_CONFIG=$HOME/.docker/config.json" >>"$GITHUB_ENV"
          echo "REGISTRY=ghcr.io/${GITHUB_REPOSITORY,,}" >>"$GITHUB_ENV"
      - name: Publish the images and the chart
        run: |
          make publish REGISTRY="$REGISTRY"
          PATH="$PWD/.venv/bin:$PATH" helm push "build/raft-${GITHUB_REF_NAME#v}.tgz" "oci://$REGISTRY"
      - name: Build the wheel
        run: .venv/bin/python -m pip wheel --no-deps --wheel-dir build/release .
      - name: Create the release  # it already exists if the tag was made on GitHub's release page
        run: |
          if gh release view "$GITHUB_REF_NAME" >/dev/null 2>&1; then
            gh release upload "$GITHUB_REF_NAME" build/release/*.whl --clobber
          else
            install="helm install raft oci://$REGISTRY/raft --version ${GITHUB_REF_NAME#v}"
            printf -v notes 'On a Kubernetes cluster with x86-64 machines:\n\n    %s' "$install"
            gh release create "$GITHUB_REF_NAME" build/release/*.whl --verify-tag --notes "$notes"
          fi
