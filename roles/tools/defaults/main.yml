---
# meta/argument_specs.yml describes these variables.
tools_dir: .venv/bin
tools_wanted: []
tools_only: [kind, helm, kubectl]
tools_compile: true
tools_version_commands:
  kind: [kind, version]
  helm: [helm, version, --short]
  kubectl: [kubectl, version, --client]
tools_download_timeout_s: 30
