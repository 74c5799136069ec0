# Makes `kubectl drain` evict one pod at a time, and wait until its replacement is ready.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: app
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app.kubernetes.io/name: app }
