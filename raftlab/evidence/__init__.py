"""Collect the evidence about a Helm release, for the Ansible role `logs`. raftlab.checker judges it."""
