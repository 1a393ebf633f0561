"""The faults that `ansible-playbook site.yml` injects, so that each check of its verdict has a chance to fail.

phases.py is the scenario. It steers the lab's running cluster into the situations of situations.py, with the steps,
injectors and platforms of the experiments. docs/lab/lab.md describes it for users.

It runs once, so it must expose a broken rule every time, and timed faults leave too much to races. It removes each race
with a fault that Raft must tolerate, such as dropping the rivals' vote requests. The nodes keep the user's timeouts.
It is Python, not an experiment file, because each step depends on which nodes led or fell behind before.
"""
