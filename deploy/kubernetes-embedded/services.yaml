# Routes your users' requests to the pods that are ready.
apiVersion: v1
kind: Service
metadata:
  name: app
spec:
  selector: { app.kubernetes.io/name: app }
  ports:
    - { name: web, port: 80, targetPort: web }
---
# Headless service for the `discover` option: its name resolves to the addresses of all replicas.
apiVersion: v1
kind: Service
metadata:
  name: app-replicas
spec:
  clusterIP: None
  # Replicas have to find each other before they are ready.
  publishNotReadyAddresses: true
  # The second label leaves out pods from before Holdfast, for which the first replicas would wait. If your pods already have
  # replicas, first deploy the label, and only then select by it. Otherwise the new replicas do not find the old ones.
  selector: { app.kubernetes.io/name: app, holdfast: replica }
  ports:
    - { name: holdfast, port: 7400, targetPort: holdfast }
