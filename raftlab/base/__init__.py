"""What several folders must agree on: Raft's rules, the faults' names, the history format, and translated texts.
Nothing here starts, reaches or judges a cluster. Code that only one folder uses belongs in that folder.
"""
