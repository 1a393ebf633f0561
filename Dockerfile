# Two images from one file: `server` (a Raft node and raftctl) and `client` (the test client and raftctl).
#
# The build needs no network. First prepare its dependencies on the host. For an arm64 image, replace x86_64 by aarch64:
#
#   pip wheel --no-deps --wheel-dir build/wheelhouse .
#   pip download --only-binary=:all: --python-version 3.13 --implementation cp \
#     --platform manylinux_2_28_x86_64 --platform manylinux2014_x86_64 \
#     --dest build/wheelhouse build/wheelhouse/raft_zmq-*.whl
#
# Then build the images. The chart expects its own version as the tag:
#
#   docker build --target server --tag localhost:5001/raft-zmq-server:VERSION .
#   docker build --target client --tag localhost:5001/raft-zmq-client:VERSION .

ARG BASE_IMAGE=python:3.13-slim

# All modules are compiled during the build, because the root file system is read-only and each process would compile
# them again for seconds. No source changes in an image, so Python need not check them (unchecked-hash).
FROM ${BASE_IMAGE} AS base
RUN python -m compileall -q -j0 --invalidation-mode unchecked-hash \
      -x '/(site-packages|config-.*|ensurepip|idlelib|lib2to3|pydoc_data|test|tkinter|turtledemo)/' \
      "$(python -c 'import os; print(os.path.dirname(os.__file__))')" \
 && install -d -o 10001 -g 10001 /var/lib/raft

# ---------------------------------------------------------------------------------------------------------------------
# The wheels of the libraries and their list, apart from the project's wheel. An edit of our code leaves them unchanged,
# so the builder reuses the next stage. The classic builder keeps an image of each stage, which `playbooks/destroy.yml`
# finds by the label.
FROM base AS wheels
LABEL org.opencontainers.image.title="raft-zmq-build"
COPY build/wheelhouse /wheelhouse
RUN mkdir /project \
 && mv /wheelhouse/raft_zmq-*.whl /project \
 && PYTHONPATH=$(echo /project/*.whl) \
    python -c 'from importlib.metadata import requires; print(*requires("raft-zmq"), sep="\n")' > /wheelhouse/needed.txt

# The virtual environment of both images, without pip. Nothing in a container reads Excel files or highlights source code.
FROM base AS libraries
LABEL org.opencontainers.image.title="raft-zmq-build"
COPY --from=wheels /wheelhouse /wheelhouse
ENV INSTALL="python -m pip --python /opt/raft/bin/python install --no-cache-dir --no-compile --no-index \
      --disable-pip-version-check --root-user-action=ignore"
RUN python -m venv --without-pip /opt/raft \
 && $INSTALL --find-links /wheelhouse --requirement /wheelhouse/needed.txt \
 && (cd /opt/raft/lib/python*/site-packages && rm -r openpyxl* et_xmlfile* pygments*) \
 && find /opt/raft -type d \( -name tests -o -name test \) -prune -exec rm -rf {} + \
 && find /opt/raft -type f \( -name '*.pyi' -o -name '*.pyx' -o -name '*.pxd' -o -name '*.h' \) -delete \
 && python -m compileall -q -j0 --invalidation-mode unchecked-hash /opt/raft/lib

# Our code, below /code. Nothing in a container runs playbooks. A checkout made under umask 027 has files that only their
# owner may read.
FROM libraries AS code
COPY --from=wheels /project /project
COPY client /code/app/client
RUN $INSTALL --no-deps --root /code /project/*.whl \
 && (cd /code/opt/raft/lib/python*/site-packages && rm -r raftlab/lab_files raftlab/site/docs) \
 && find /code -type d -name tests -prune -exec rm -rf {} + \
 && chmod -R a+rX /code \
 && python -m compileall -q -j0 --invalidation-mode unchecked-hash -s /code -p / /code

# ---------------------------------------------------------------------------------------------------------------------
# The user is a number, because Kubernetes cannot check by name that a user is not root.
FROM base AS runtime
COPY --from=libraries /opt/raft /opt/raft
COPY --from=code /code/opt/raft /opt/raft
ARG BASE_IMAGE
ARG VERSION=unknown
ARG REVISION=unknown
LABEL org.opencontainers.image.version="${VERSION}" \
      org.opencontainers.image.revision="${REVISION}" \
      org.opencontainers.image.base.name="${BASE_IMAGE}"
ENV PATH=/opt/raft/bin:${PATH} \
    PYTHONDONTWRITEBYTECODE=1 \
    PYTHONUNBUFFERED=1
USER 10001:10001

FROM runtime AS server
LABEL org.opencontainers.image.title="raft-zmq-server" \
      org.opencontainers.image.description="A Raft node that communicates over ZeroMQ, and raftctl"
# The default data directory is ./data, so it is in the volume.
WORKDIR /var/lib/raft
VOLUME /var/lib/raft
EXPOSE 6000 6001 8080
ENTRYPOINT ["raft-node"]

FROM runtime AS client
LABEL org.opencontainers.image.title="raft-zmq-client" \
      org.opencontainers.image.description="The test client of the lab, and raftctl"
COPY --from=code /code/app /app
WORKDIR /app
EXPOSE 8081
ENTRYPOINT ["python", "-m", "client"]
CMD ["run"]

# The server with the user's own Raft, for `make lab RAFT=FILE`. It is the last stage, because the classic builder also
# runs all stages before the chosen one.
FROM server AS server-own-raft
ARG RAFT
ARG REVISION
COPY build/raft/${REVISION} /opt/own/
ENV RAFT_IMPLEMENTATION=/opt/own/${RAFT}
