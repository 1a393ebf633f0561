# Deploy and test this folder: make lab SERVER=examples/assignment/server.yaml
manifests: [raft.yaml]
pods: app=raft
port: 6000
service: raft-service
images:
  localhost:5001/server:latest:
    directory: cmd/server
    build: CGO_ENABLED=0 go build -o cmd/server/server ./cmd/server
  localhost:5001/client:latest:
    directory: cmd/client
    build: CGO_ENABLED=0 go build -o cmd/client/client ./cmd/client
client: ./lab-client
