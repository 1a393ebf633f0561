---
# Prints whether the container is running, and the checkout that owns it.
registry_inspect:
  - docker
  - container
  - inspect
  - "--format={{ '{{.State.Running}} {{index .Config.Labels \"raft-zmq.checkout\"}}' }}"
  - "{{ registry_name }}"

# Docker's errors for a port that a container uses, that another program uses, and that Docker Desktop cannot open
registry_port_in_use: (?i)port is already allocated|address already in use|ports are not available

registry_owner: "{{ registry_checkout if registry_created.rc == 0 else registry_existing.stdout.partition(' ')[2] }}"
