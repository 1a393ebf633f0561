---
argument_specs:
  main:
    short_description: Run the code that the nodes will run through the simulators.
    description:
      - Sets the fact C(simulate_result) to the output of C(raftlab safety --json), and C(simulate_has_failed).
    options:
      simulate_source_dir:
        type: path
        description: Project directory.
      simulate_raft:
        type: str
        description: File with a Raft of your own. Empty for the built-in engine.
      simulate_fail_now:
        type: bool
        description: Whether a failed test fails this role. Otherwise, a later step must check the result.
