"""Turn a run's directory into facts.

Start with `gather.py`. `history_files.py` finds the histories, and chooses the reader for each.
"""
