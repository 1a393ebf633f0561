# Run by `helm test`. The write waits for a leader, because `helm template` starts this pod together with the nodes.
value=$(cat /proc/sys/kernel/random/uuid)
raftctl --timeout-s 60 put helm-test "$value" || { raftctl status; exit 1; }
raftctl status
found=$(raftctl get helm-test)
raftctl delete helm-test
if [ "$found" != "$value" ]; then
  echo "Reading helm-test: expected $value, found $found."
  exit 1
fi
echo "The cluster returned the written value."
