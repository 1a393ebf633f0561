---
argument_specs:
  main:
    short_description: Find or install kind, helm and kubectl.
    description:
      - Uses a tool on PATH if its version is suitable. Otherwise the role downloads a pinned release and verifies its
        checksum, with curl if Python lacks the server's certificate authority. If the download fails, it takes Helm
        from conda-forge, or else builds the tool with Go.
    options:
      tools_dir:
        type: path
        description: Directory for installed tools.
      tools_wanted:
        type: list
        elements: dict
        description: Required tools.
        options:
          name:
            type: str
            required: true
            choices: [kind, helm, kubectl]
            description: Name of the program.
          version:
            type: str
            required: true
            description: Version to install, without v.
          at_least:
            type: str
            required: true
            description: Lowest suitable version on PATH.
          below:
            type: str
            required: true
            description: Lowest version on PATH that is too new.
          sha256:
            type: dict
            required: true
            description: Checksum of the download for each platform, such as linux-amd64.
      tools_only:
        type: list
        elements: str
        description: Names of the entries of tools_wanted to find or install.
      tools_compile:
        type: bool
        description: Whether to build a tool that cannot be downloaded. If false, the role only reports it.
      tools_version_commands:
        type: dict
        description: Command that prints the version, for each tool.
      tools_download_timeout_s:
        type: int
        description: Timeout of a download in seconds.
  helm_options:
    short_description: Set C(tools_helm_options.stdout) to the options that an upgrade needs with this Helm.
