# One certificate for all nodes, which cert-manager renews in place. The issuer must be your own private CA, because every
# certificate that it signs grants client access.
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: holdfast
spec:
  secretName: holdfast-tls
  issuerRef: { kind: Issuer, name: holdfast }
  usages: [server auth, client auth]
  dnsNames:
    # The node ids. Listing them means that only this certificate can connect as a node.
    - holdfast-0
    - holdfast-1
    - holdfast-2
    # The host names that nodes and clients connect to.
    - '*.holdfast-nodes.holdfast.svc'
    - holdfast.holdfast.svc
    # For commands run inside the pods.
    - localhost
  ipAddresses: [127.0.0.1]
