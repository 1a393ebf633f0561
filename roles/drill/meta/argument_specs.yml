---
argument_specs:
  main:
    short_description: Set up a problem in a separate cluster, and show what an operator sees.
    options:
      drill_name:
        type: str
        description: Name of the drill. C(raftlab drill list) shows all of them.
      drill_platform:
        type: str
        choices: [kind, kubernetes, local]
        description: Lab platform. On C(kubernetes), drills are not available.
      drill_source_dir:
        type: path
        description: Project directory.
