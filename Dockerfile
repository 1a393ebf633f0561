# Two images from one file:
#
#   docker build --tag raft-zmq-server:dev .                    # a Raft node and raftctl; also --target server
#   docker build --tag raft-zmq-client:dev --target client .    # the test client, raftctl and the lab
#
# To build without a network, first download the libraries, as the lab does. Then add `--build-arg PIP_NO_INDEX=1`.
# For ARM, replace x86_64 with aarch64:
#
#   pip download --only-binary=:all: --python-version 3.14 --implementation cp \
#     --platform manylinux_2_28_x86_64 --platform manylinux2014_x86_64 \
#     --dest build/wheelhouse -r tools/images/server.txt -r tools/images/lab.txt hatchling

ARG BASE_IMAGE=python:3.14-slim

# The modules that a container can need are compiled during the build. The root file system is read-only, so each process
# would compile them again for seconds. No source changes in an image, so Python need not check them (unchecked-hash).
# The byte code is smaller without the columns that a traceback would underline (PYTHONNODEBUGRANGES).
FROM ${BASE_IMAGE} AS base
RUN tools='bdb|ensurepip|idlelib|pdb|pickletools|pstats|pydoc.*|_pyrepl|(doc|unit)?test|venv' \
 && fallbacks='_pydatetime|_pydecimal|_pyio' \
 && unused='curses|dbm|(ftp|imap|plist|pop|smtp)lib|mailbox|optparse|tkinter|turtle.*|wave|xml.*' \
 && PYTHONNODEBUGRANGES=1 python -m compileall -q -j0 --invalidation-mode unchecked-hash \
      -x "/(site-packages|config-.*|$tools|$fallbacks|$unused)[/.]" \
      "$(python -c 'import os; print(os.path.dirname(os.__file__))')" \
 && echo 'raft:*:10001:10001::/:/usr/sbin/nologin' >> /etc/passwd \
 && echo 'raft:*:10001:' >> /etc/group \
 && install -d -o 10001 -g 10001 /var/lib/raft

# ---------------------------------------------------------------------------------------------------------------------
# The server's libraries, in a virtual environment without pip. The classic builder keeps an image of each stage, which
# `playbooks/destroy.yml` finds by the label.
FROM base AS server-libraries
LABEL org.opencontainers.image.title="raft-zmq-build"
ARG PIP_NO_INDEX
ENV PYTHONNODEBUGRANGES=1 \
    INSTALL="python -m pip --python /opt/raft/bin/python install --find-links /wheelhouse --no-cache-dir --no-compile" \
    COMPILE="python -m compileall -q -j0 --invalidation-mode unchecked-hash -s /out -p /" \
    PIP_DISABLE_PIP_VERSION_CHECK=1 \
    PIP_ROOT_USER_ACTION=ignore
WORKDIR /src
# The brackets make the wheelhouse optional, because a pattern need not match.
COPY tools/images/server.txt buil[d]/wheelhous[e] /wheelhouse/
RUN python -m venv --without-pip /opt/raft \
 && rm /opt/raft/bin/[Aa]ctivate* \
 && $INSTALL --no-deps --requirement /wheelhouse/server.txt \
 && python -m compileall -q -j0 --invalidation-mode unchecked-hash /opt/raft/lib

# The next three stages install below /out what they add. A checkout made under umask 027 has files that only their
# owner may read.
FROM server-libraries AS server-code
COPY tools/images/server.toml pyproject.toml
COPY chart/Chart.yaml chart/
COPY tools/images/programs programs
COPY raft_zmq raft_zmq
RUN $INSTALL --root /out --no-deps . \
 && install -D programs/ps.py /out/opt/raft/fallback/ps \
 && install -D programs/netstat.py /out/opt/raft/fallback/netstat \
 && chmod -R a+rX /out \
 && $COMPILE /out

FROM server-libraries AS lab-libraries
COPY tools/images/lab.txt ./
RUN $INSTALL --root /out --requirement /wheelhouse/server.txt --requirement lab.txt && $COMPILE /out

FROM server-libraries AS lab-code
COPY . .
COPY client /out/app/client
RUN $INSTALL --root /out --no-deps . && chmod -R a+rX /out && $COMPILE /out

# ---------------------------------------------------------------------------------------------------------------------
# The user is a number, because Kubernetes cannot check by name that a user is not root.
FROM base AS runtime
COPY --from=server-libraries /opt/raft /opt/raft
COPY --from=server-code /out/opt/raft/fallback /opt/raft/fallback
ARG BASE_IMAGE
ARG VERSION=unknown
ARG REVISION=unknown
LABEL org.opencontainers.image.version="${VERSION}" \
      org.opencontainers.image.revision="${REVISION}" \
      org.opencontainers.image.base.name="${BASE_IMAGE}"
# Our small ps and netstat come last, so that an image with the real ones uses those.
ENV PATH=/opt/raft/bin:${PATH}:/opt/raft/fallback \
    PYTHONDONTWRITEBYTECODE=1 \
    PYTHONUNBUFFERED=1
USER 10001:10001

FROM runtime AS server
LABEL org.opencontainers.image.title="raft-zmq-server" \
      org.opencontainers.image.description="A Raft node that communicates over ZeroMQ, and raftctl"
COPY --from=server-code /out/opt/raft /opt/raft
# The default data directory is ./data, so it is in the volume.
WORKDIR /var/lib/raft
VOLUME /var/lib/raft
EXPOSE 6000 6001 8080
ENTRYPOINT ["raft-node"]

FROM runtime AS client
LABEL org.opencontainers.image.title="raft-zmq-client" \
      org.opencontainers.image.description="The test client, raftctl and the lab"
COPY --from=lab-libraries /out/opt/raft /opt/raft
COPY --from=lab-code /out/opt/raft /opt/raft
COPY --from=lab-code /out/app /app
WORKDIR /app
EXPOSE 8081
ENTRYPOINT ["python", "-m", "client"]
CMD ["run"]

# The server with the user's own Raft, which the lab runs, for `make lab RAFT=FILE`. The classic builder also runs this
# stage on its way to the last one, so without RAFT, it copies a file that always exists.
FROM server AS server-own-raft
COPY --from=lab-libraries /out/opt/raft /opt/raft
COPY --from=lab-code /out/opt/raft /opt/raft
ARG RAFT
ARG REVISION
ARG RAFT_FOLDER=${RAFT:+build/raft/$REVISION}
COPY ${RAFT_FOLDER:-pyproject.toml} /opt/own/
ENV RAFT_IMPLEMENTATION=/opt/own/${RAFT}

# The last stage is the default target.
FROM server
