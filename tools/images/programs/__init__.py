"""The images' `ps` and `netstat`, with the options that testinfra's modules `process` and `socket` use.

The real programs would add megabytes, and a package manager to a build that must work without a network. The Dockerfile
installs each file as a script, so it imports only the standard library.
"""
