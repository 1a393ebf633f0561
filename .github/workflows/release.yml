# A tag such as v1.2.3 publishes the images and the chart to this repository's registry, and a release with the wheel.
name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: write
  packages: write

jobs:
  test:
    uses: ./.github/workflows/make.yml
    with:
      target: test-all

  images:  # each architecture on its own runner, because an emulated build takes many times as long
    needs: test
    strategy:
      matrix:
        include:
          - {architecture: amd64, system: ubuntu-24.04}  # make.yml explains why runners are pinned
          - {architecture: arm64, system: ubuntu-24.04-arm}
    runs-on: ${{ matrix.system }}
    timeout-minutes: 30
    env:
      GH_TOKEN: ${{ github.token }}
      ARCHITECTURE: ${{ matrix.architecture }}
    steps:
      - uses: actions/checkout@v7
      - name: Check that the tag is the chart's version
        run: |
          version=$(awk '$1 == "version:" {print $3}' chart/Chart.yaml)
          if [ "$GITHUB_REF_NAME" != "v$version" ]; then
            echo "Expected the tag v$version, found $GITHUB_REF_NAME. Set the version in chart/Chart.yaml first."
            exit 1
          fi
      - &log-in
        name: Log in  # the name of an image must be in lowercase
        run: |
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          echo "HELM_REGISTRY_CONFIG=$HOME/.docker/config.json" >>"$GITHUB_ENV"
          echo "REGISTRY=ghcr.io/${GITHUB_REPOSITORY,,}" >>"$GITHUB_ENV"
      - name: Push the images of one architecture
        run: |
          version=${GITHUB_REF_NAME#v}
          for target in server client; do
            image=$REGISTRY/raft-zmq-$target:$version-$ARCHITECTURE
            docker build --target "$target" --tag "$image" \
              --build-arg VERSION="$version" --build-arg REVISION="$GITHUB_SHA" .
            docker run --rm "$image" --help
            docker push "$image"
          done

  publish:
    needs: images
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    env:
      GH_TOKEN: ${{ github.token }}
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-python@v7
        with:
          python-version-file: .python-version
      - *log-in
      - name: Join the architectures under one tag
        run: |
          for target in server client; do
            image=$REGISTRY/raft-zmq-$target:${GITHUB_REF_NAME#v}
            docker buildx imagetools create --tag "$image" "$image-amd64" "$image-arm64"
          done
      - name: Publish the chart
        run: |
          ANSIBLE_SKIP_TAGS=images make publish REGISTRY="$REGISTRY"
          PATH="$PWD/.venv/bin:$PATH" helm push "build/raft-${GITHUB_REF_NAME#v}.tgz" "oci://$REGISTRY"
      - name: Build the wheel
        run: .venv/bin/python -m pip wheel --no-deps --wheel-dir build/release .
      - name: Create the release  # it already exists if the tag was made on GitHub's release page
        run: |
          if gh release view "$GITHUB_REF_NAME" >/dev/null 2>&1; then
            gh release upload "$GITHUB_REF_NAME" build/release/*.whl --clobber
          else
            install="helm install raft oci://$REGISTRY/raft --version ${GITHUB_REF_NAME#v}"
            printf -v notes 'On a Kubernetes cluster with x86-64 or ARM machines:\n\n    %s' "$install"
            gh release create "$GITHUB_REF_NAME" build/release/*.whl --verify-tag --notes "$notes"
          fi
