"""The lessons: run scenarios against a student's program, explain failures and count points."""
