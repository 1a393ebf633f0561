---
argument_specs:
  main:
    short_description: Start the local registry of the kind cluster.
    options: &options
      registry_name:
        type: str
        description: Name of the container, and its host name in the cluster.
      registry_checkout:
        type: str
        description: Project directory that owns the container, stored in its label raft-zmq.checkout.
      registry_images:
        type: list
        elements: str
        description: >-
          Suitable images. The role uses the first one that exists on this machine, and otherwise pulls the first.
      registry_port:
        type: int
        description: Port on the loopback address.
  remove:
    short_description: Remove the registry and its images.
    options: *options
