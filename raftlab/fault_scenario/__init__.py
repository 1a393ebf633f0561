"""The faults that `ansible-playbook site.yml` injects, so that each check of its verdict has a chance to fail.

phases.py is the scenario. It steers the lab's running cluster into the situations of situations.py, with the steps,
injectors and platforms of the experiments. docs/lab/lab.md describes it for users.
"""
