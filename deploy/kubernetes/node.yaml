# Settings shared by all nodes. Each node's id is its pod name.
# `[::]` means all interfaces, with IPv4 and IPv6. It also works on a host that has only one of them.
listen: '[::]:7400'
data: /data/node
http: 'http://[::]:7401'
log-format: json
peers:
  holdfast-0: holdfast-0.holdfast-nodes.holdfast.svc:7400
  holdfast-1: holdfast-1.holdfast-nodes.holdfast.svc:7400
  holdfast-2: holdfast-2.holdfast-nodes.holdfast.svc:7400
