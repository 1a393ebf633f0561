---
local_cluster_backup: ""  # a file from which new nodes start
