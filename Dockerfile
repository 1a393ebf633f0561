# Two images from one file:
#
#   docker build --tag raft-zmq-server:dev .                    # a Raft node and raftctl; also --target server
#   docker build --tag raft-zmq-client:dev --target client .    # the test client and raftctl
#
# To build without a network, first download the libraries, as the lab does. This needs Bash, and Python 3.14 or newer.
# For ARM, replace x86_64 with aarch64:
#
#   pip download --only-binary=:all: --python-version 3.14 --implementation cp \
#     --platform manylinux_2_28_x86_64 --platform manylinux2014_x86_64 \
#     --dest build/wheelhouse --requirement <(python3 tools/image.py requirements)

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
# The pinned libraries, in a virtual environment without pip. The classic builder keeps an image of each stage, which
# `playbooks/destroy.yml` finds by the label.
FROM base AS libraries
LABEL org.opencontainers.image.title="raft-zmq-build"
WORKDIR /src
# The brackets make the wheelhouse optional, because a pattern need not match.
COPY pyproject.toml requirements.txt tools/image.py buil[d]/wheelhous[e] ./
# pip takes the pinned versions from the wheelhouse, or else from the package index. If both fail, it accepts newer ones
# from the wheelhouse. The other lines remove what no container uses, such as the libraries for Excel and highlighting.
RUN python -m venv --without-pip /opt/raft \
 && python image.py requirements > pinned.txt \
 && python image.py minimums > newer.txt \
 && install="python -m pip --python /opt/raft/bin/python install --find-links . \
      --no-cache-dir --no-compile --disable-pip-version-check --root-user-action=ignore" \
 && ($install -r pinned.txt --no-index 2>/dev/null \
     || $install -r pinned.txt \
     || ($install -r newer.txt --no-index && echo 'WARNING: using unpinned libraries from build/wheelhouse.')) \
 && rm /opt/raft/bin/[Aa]ctivate* \
 && (cd /opt/raft/lib/python*/site-packages && rm -r openpyxl* et_xmlfile* pygments*) \
 && find /opt/raft -type d \( -name tests -o -name test \) -prune -exec rm -rf {} + \
 && find /opt/raft -type f \( -name '*.pyi' -o -name '*.pyx' -o -name '*.pxd' -o -name '*.[ch]' -o -name '*.[ch]pp' \) -delete \
 && PYTHONNODEBUGRANGES=1 python -m compileall -q -j0 --invalidation-mode unchecked-hash /opt/raft/lib

# Our code, always from the sources, below /code. A checkout made under umask 027 has files that only their owner may read.
FROM libraries AS code
COPY chart chart
COPY examples examples
COPY experiments experiments
COPY client /code/app/client
COPY raftlab raftlab
COPY raft_zmq raft_zmq
RUN /opt/raft/bin/python image.py install /code \
 && install -D raftlab/image_programs/ps.py /code/opt/raft/fallback/ps \
 && install -D raftlab/image_programs/netstat.py /code/opt/raft/fallback/netstat \
 && find /code -type d -name tests -prune -exec rm -rf {} + \
 && chmod -R a+rX /code \
 && PYTHONNODEBUGRANGES=1 python -m compileall -q -j0 --invalidation-mode unchecked-hash -s /code -p / /code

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
# Our small ps and netstat come last, so that an image with the real ones uses those.
ENV PATH=/opt/raft/bin:${PATH}:/opt/raft/fallback \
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

# The server with the user's own Raft, for `make lab RAFT=FILE`. The classic builder also runs this stage on its way to
# the last one, so without RAFT, it copies a file that always exists.
FROM server AS server-own-raft
ARG RAFT
ARG REVISION
ARG RAFT_FOLDER=${RAFT:+build/raft/$REVISION}
COPY ${RAFT_FOLDER:-pyproject.toml} /opt/own/
ENV RAFT_IMPLEMENTATION=/opt/own/${RAFT}

# The last stage is the default target.
FROM server
