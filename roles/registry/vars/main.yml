---
registry_images: ["registry:3", "registry:2"]  # one that this machine already has is preferred

# Docker's errors for a port that a container uses, that another program uses, and that Docker Desktop cannot open
registry_port_in_use: (?i)port is already allocated|address already in use|ports are not available
