"""A simulated cluster for interactive fault injection, and questions about it.

`recording.py` runs the cluster, and `plan.py` holds the visitor's actions. The web page (raftlab/browser) draws it.
`story.py` and `proposals.py` derive the page's sentences from the facts in `moment.py`.
`situations.py` contains the course's questions, which `questions.py` also asks about a student's own Raft.
"""
