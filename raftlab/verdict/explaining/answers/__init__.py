"""Answer questions about a situation, such as who won the election.

Each function takes a scene, and yields sentences with their evidence, or nothing if the run does not prove an answer.
`outcomes.py` decides which questions a story asks.
"""
