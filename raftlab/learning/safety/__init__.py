"""The safety tests: run the code that the lab deploys through the simulators, to reach what real nodes rarely do."""
