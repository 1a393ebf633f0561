"""Build, deploy and judge a server that brings its own images and manifests."""
