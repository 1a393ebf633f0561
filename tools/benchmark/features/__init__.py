"""The lines of the table of features. Each side of a line prepares its work, times it, and checks the result."""
