---
# meta/argument_specs.yml describes these variables.
images_source_dir: .
images_targets: [server, client]
images_registry: localhost:5001
images_name_prefix: raft-zmq-
images_base: python:3.13-slim
images_base_python: "3.13"
images_architecture: amd64
images_platform: ""
images_raft: ""
images_raft_runs_here: false
images_wheelhouse_dir: build/wheelhouse
