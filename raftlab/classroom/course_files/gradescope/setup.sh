#!/usr/bin/env bash
# Install the grader with a Python of its own, because the image can have an older one.
set -e
apt-get update
apt-get install -y git python3-venv
python3 -m venv /opt/uv
/opt/uv/bin/pip install uv
/opt/uv/bin/uv venv --python 3.14 /opt/raftlab
/opt/uv/bin/uv pip install --python /opt/raftlab "@PACKAGE@"
