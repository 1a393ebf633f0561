"""Draft server.yaml for a folder that has its own manifests and Dockerfiles. writing.py is the entry point."""
