pods: app=etcd
port: 2379
service: etcd-client
image: busybox:stable   # the etcd image has no shell
client:
  put: {url: "http://{node}/v3/kv/put", body: '{"key": "{key|base64}", "value": "{value|base64}"}'}
  get: {url: "http://{node}/v3/kv/range", body: '{"key": "{key|base64}"}', read: kvs.0.value|base64}
  delete: {url: "http://{node}/v3/kv/deleterange", body: '{"key": "{key|base64}"}'}
