"""A server under test, and the lab's own pods, on Kubernetes.

Start with `started_server.py` if the lab starts the server, from `generated_objects.py` and `image.py`. Start with
`running_server.py` if it is already running, and the lab adds only `lab_pods.py`.
"""
