---
scenario_timeout_s: 300  # of the client
scenario_lines_shown: 60
scenario_broken_rc: 1  # of raftlab.experiments.fault_scenario
