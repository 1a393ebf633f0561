---
# Prints whether the container is running, and the checkout that owns it.
registry_inspect:
  - docker
  - container
  - inspect
  - "--format={{ '{{.State.Running}} {{index .Config.Labels \"raft-zmq.checkout\"}}' }}"
  - "{{ registry_name }}"

registry_owner: "{{ registry_checkout if registry_created.rc == 0 else registry_existing.stdout.partition(' ')[2] }}"
