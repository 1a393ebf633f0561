"""Build, deploy and test a server that brings its own images and manifests."""
