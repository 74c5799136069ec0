# One certificate for all replicas, made by cert-manager. Only a certificate with the same names joins the cluster. The issuer
# has to be an authority of your own: every certificate that it signs lets a client in.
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
