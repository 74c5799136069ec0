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
# Headless service for the `discover` option: its name resolves to the addresses of all pods.
apiVersion: v1
kind: Service
metadata:
  name: app-replicas
spec:
  clusterIP: None
  # Replicas have to find each other before they are ready.
  publishNotReadyAddresses: true
  selector: { app.kubernetes.io/name: app }
  ports:
    - { name: holdfast, port: 7400, targetPort: holdfast }
