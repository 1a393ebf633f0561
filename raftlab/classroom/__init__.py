"""A teacher's course and its grades: course files, submissions, the grade table, and learning management systems.
What one submission earns, and why, belongs in `learning`.
"""
