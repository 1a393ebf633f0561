FROM python:3.14-slim
COPY small_raft.py /
WORKDIR /data
