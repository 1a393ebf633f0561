# The server image of a released version: the current image with the programs of the old wheel.
ARG SERVER
FROM ${SERVER}
ARG RELEASE
USER 0
COPY raft_zmq-${RELEASE}-py3-none-any.whl /tmp/
RUN cd /opt/raft/lib/python3*/site-packages \
 && rm -rf raft_zmq raftlab client raft_zmq-*.dist-info \
 && python -m zipfile -e /tmp/raft_zmq-${RELEASE}-py3-none-any.whl . \
 && if [ ! -d client ]; then mv raftlab/lab_files/client .; fi \
 && rm /tmp/raft_zmq-${RELEASE}-py3-none-any.whl
USER 10001:10001
