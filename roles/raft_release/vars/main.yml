---
raft_release_ready_timeout_s: 180
