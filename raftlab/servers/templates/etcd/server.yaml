# etcd. Every node needs an identical member list, so this file uses {cluster}.
node: >-
  etcd --name {name} --data-dir {data} --listen-peer-urls http://{listen}
  --initial-advertise-peer-urls http://{advertise} --initial-cluster {cluster}
  --listen-client-urls http://{client} --advertise-client-urls http://{client} --snapshot-count 1000
peer: "{name}=http://{peer}"
between: ","
snapshot_writes: 7000    # etcd retains 5000 entries after compacting its log

client:
  put: {url: "http://{node}/v3/kv/put", body: '{"key": "{key|base64}", "value": "{value|base64}"}'}
  get: {url: "http://{node}/v3/kv/range", body: '{"key": "{key|base64}"}', read: kvs.0.value|base64}
  cas:
    url: http://{node}/v3/kv/txn
    body: >-
      {"compare": [{"key": "{key|base64}", "target": "VALUE", "value": "{expected|base64}"}],
      "success": [{"request_put": {"key": "{key|base64}", "value": "{value|base64}"}}]}
    swapped: succeeded
