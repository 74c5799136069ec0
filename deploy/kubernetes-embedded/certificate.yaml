# One certificate for all replicas, issued by cert-manager. A replica can join the cluster only if its certificate has the
# same names. The issuer must be your own private CA, because every certificate that it signs grants client access.
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: app-replicas
spec:
  secretName: app-replicas-tls
  issuerRef: { kind: Issuer, name: holdfast }
  usages: [server auth, client auth]
  # Replicas connect to IP addresses, and expect this name as `tls.serverName`.
  dnsNames: [app-replicas]
