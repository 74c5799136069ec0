# Restricts which pods may connect. On port 7400 they also need the secret, or a certificate.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: holdfast
spec:
  podSelector:
    matchLabels: { app.kubernetes.io/name: holdfast }
  policyTypes: [Ingress]
  ingress:
    - ports: [{ port: node }]
      from:
        - podSelector:
            matchLabels: { app.kubernetes.io/name: holdfast }
        # Pods with the label `holdfast-client: "true"`, in any namespace.
        - namespaceSelector: {}
          podSelector:
            matchLabels: { holdfast-client: 'true' }
    # Open to all sources, since probes and metrics expose no keys.
    - ports: [{ port: http }]
