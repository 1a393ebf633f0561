"""Administer a class: course files, submissions, the table of marks and learning platforms."""
