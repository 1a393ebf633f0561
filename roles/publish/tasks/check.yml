---
- name: Check the name of the registry
  ansible.builtin.assert:
    that: publish_registry is match('^[a-zA-Z0-9.:_/-]+[^/]$')
    fail_msg: >-
      publish: expected the address of a registry, found '{{ publish_registry }}'. Example:
      `{{ lab_make }} publish REGISTRY=registry.example.org/team`.
    quiet: true

- name: Check that a container engine is available
  ansible.builtin.assert:
    that: publish_platform != "local"
    fail_msg: >-
      publish: expected a container engine to build images. Make `docker version` work, then try again.
    quiet: true
