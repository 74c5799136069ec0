# For clients: `holdfast.holdfast.svc:7400` routes to any node that is ready.
apiVersion: v1
kind: Service
metadata:
  name: holdfast
  labels: { app.kubernetes.io/name: holdfast }
spec:
  selector: { app.kubernetes.io/name: holdfast }
  ports:
    - { name: node, port: 7400, targetPort: node }
---
# Headless service: gives each pod a stable DNS name, even when its address changes.
apiVersion: v1
kind: Service
metadata:
  name: holdfast-nodes
  labels: { app.kubernetes.io/name: holdfast }
spec:
  clusterIP: None
  # Nodes have to find each other before they are ready, because bootstrapping a new cluster requires all of them.
  publishNotReadyAddresses: true
  selector: { app.kubernetes.io/name: holdfast }
  ports:
    - { name: node, port: 7400, targetPort: node }
    - { name: http, port: 7401, targetPort: http }
