# Run by `helm test` with a custom state machine, whose commands the chart does not know. Only a leader lists the members.
raftctl --timeout-s 60 members list || { raftctl status; exit 1; }
raftctl status
echo "The cluster has a leader. No command was sent to the custom state machine."
