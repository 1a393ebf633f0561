"""Every test that needs Docker or a real cluster, with one file for each feature."""
