"""What each step of the lab does, decided before its first change. Nothing here changes the machine or a cluster.

Start at decide.py. lab.py describes the result. An Ansible without the lab's packages must be able to import all this.
"""
