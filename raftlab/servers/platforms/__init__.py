"""The platforms for third-party servers, which the lab observes as black boxes.

Start with `server_platform.py`. Each platform has a deployment (`deployment.py`): `described_server.py` if the lab
starts the server, and `running_pods.py` if it is already running.
"""
