---
argument_specs:
  main:
    short_description: Build the lab's images.
    description:
      - Downloads the wheels, builds both targets of the Dockerfile, and sets C(images_tag) and C(images_built_for).
      - The tag is a hash of the sources. Unchanged sources are not rebuilt, and Kubernetes pulls changed images.
    options: &options
      images_source_dir:
        type: path
        description: Directory with the Dockerfile and the sources.
      images_targets:
        type: list
        elements: str
        description: Targets of the Dockerfile.
      images_registry:
        type: str
        description: Registry prefix of the image names.
      images_name_prefix:
        type: str
        description: Prefix of the image names, followed by the target.
      images_base:
        type: str
        description: Base image of both images.
      images_base_python:
        type: str
        description: Python version in the base image.
      images_architecture:
        type: str
        choices: [amd64, arm64]
        description: Processor architecture of the container engine.
      images_platform:
        type: str
        description: Platform of the images, such as linux/amd64. If it is empty, they are for the container engine.
      images_raft:
        type: str
        description: File with your own Raft implementation, which the `server` image runs.
      images_raft_runs_here:
        type: bool
        description: Whether that file runs on this machine, so that a program can be checked too.
      images_wheelhouse_dir:
        type: path
        description: Directory for the wheels, in the build context.
  push:
    short_description: Push the built images to the registry.
    options: *options
  find:
    short_description: Set C(images_tag), and fail unless the images for the current sources exist.
    options: *options
  remove:
    short_description: Remove all of the lab's images.
    options: *options
  check:
    short_description: Like C(find), but never fail. C(images_found.rc) is 0 if the images exist.
  check_raft:
    short_description: Fail if the nodes could not load C(images_raft).
  hash_raft:
    short_description: Set C(images_raft_hash), which identifies C(images_raft) and its modules.
