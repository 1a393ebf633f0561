"""Another name for Ansible's local connection. Copies of the inventory of 0.5.0 use it."""

from ansible.plugins.connection import local

DOCUMENTATION = local.DOCUMENTATION  # it declares the options


class Connection(local.Connection):
    """Changes nothing."""
