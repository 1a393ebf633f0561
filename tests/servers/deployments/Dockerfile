FROM python:3.13-slim
COPY small_raft.py /
WORKDIR /data
