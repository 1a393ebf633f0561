"""Administer a class: course files, submissions, the grade table and LMS integration."""
