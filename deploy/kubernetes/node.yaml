# Settings shared by all nodes. Each node's id is its pod name.
listen: 0.0.0.0:7400
data: /data/node
http: http://0.0.0.0:7401
log-format: json
peers:
  holdfast-0: holdfast-0.holdfast-nodes.holdfast.svc:7400
  holdfast-1: holdfast-1.holdfast-nodes.holdfast.svc:7400
  holdfast-2: holdfast-2.holdfast-nodes.holdfast.svc:7400
