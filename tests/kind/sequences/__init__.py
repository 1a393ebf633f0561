"""The parts of test_sequences.py, which follows the procedures of docs/operate in a random order."""
