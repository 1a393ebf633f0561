"""Inject faults into our nodes under client load, and judge what happened. Any platform runs an experiment this way,
but all that is particular to the user's own server belongs in `servers`.

1. `plan` says what an experiment does.
2. `run.py` runs it on a platform, and `runner.py` runs a series. Start there.
3. `platform.py` is the interface, which `our_nodes` implements. `fault_injectors.py` has faults for any process.
4. `judging` decides the verdict, `show.py` prints it, and `run_folder.py` saves it.

`fault_scenario` is the fixed series of faults in `site.yml`, and `drills` leaves a fault for an operator to repair.
"""
