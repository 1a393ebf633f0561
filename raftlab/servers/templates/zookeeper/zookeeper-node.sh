#!/bin/sh
# zookeeper-node.sh FOLDER NUMBER CLIENT_PORT SERVER...: starts one server, with its data in the current directory
lib=$1/lib number=$2 port=$3
shift 3
[ -d "$lib" ] || { echo "$lib does not exist. Set the ZooKeeper directory in server.yaml."; exit 1; }
mkdir -p data
echo "$number" > data/myid
cat > zoo.cfg << END
tickTime=500
initLimit=10
syncLimit=4
dataDir=$PWD/data
clientPort=$port
clientPortAddress=127.0.0.1
admin.enableServer=false
$(printf '%s\n' "$@")
END
exec java -Xmx200m -cp "$lib/*" org.apache.zookeeper.server.quorum.QuorumPeerMain zoo.cfg
