# The server image of a released version: the old wheel and test client in the current client image, which has all libraries.
ARG CLIENT
FROM ${CLIENT}
WORKDIR /var/lib/raft
ENTRYPOINT ["raft-node"]
USER 0
COPY . /tmp/old/
RUN cd /opt/raft/lib/python3*/site-packages \
 && rm -rf raft_zmq raftlab client raft_zmq-*.dist-info \
 && python -m zipfile -e /tmp/old/*.whl . \
 && cp -r /tmp/old/client . \
 && chmod -R a+rX client \
 && rm -r /tmp/old
USER 10001:10001
