---
argument_specs:
  main:
    short_description: Package a chart that uses a registry by default.
    options: &options
      publish_registry:
        type: str
        description: Address of the registry, with an optional path.
      publish_platform:
        type: str
        description: Lab platform. local means that no container engine is available.
      publish_tag:
        type: str
        description: Tag of the images. If it is empty, the chart uses its version.
      publish_chart:
        type: path
        description: Chart directory.
      publish_build_dir:
        type: path
        description: Directory for the modified copy of the chart and for the package.
  check:
    short_description: Check the address of the registry and the container engine.
    options: *options
