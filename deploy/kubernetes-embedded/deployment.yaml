apiVersion: apps/v1
kind: Deployment
metadata:
  name: app
  labels: { app.kubernetes.io/name: app }
spec:
  replicas: 5
  # Old pods stop only after new pods are ready, and so hold the data. The `Recreate` strategy would lose the data.
  strategy:
    type: RollingUpdate
    rollingUpdate: { maxSurge: 25%, maxUnavailable: 0 }
  # A release that crashes within this time stops no old pod. By the end of a deploy of three or more pods, the first new
  # ones have also been ready for the minute after which a replica is preferred as a voter.
  minReadySeconds: 30
  selector:
    matchLabels: { app.kubernetes.io/name: app }
  template:
    metadata:
      labels:
        app.kubernetes.io/name: app
        # Only for the headless service. Do not add it to the selector above, which cannot change.
        holdfast: replica
      annotations:
        prometheus.io/scrape: 'true'
        prometheus.io/port: '7401'
    spec:
      # Must exceed the sum of the `preStop` sleep and the time that the shutdown may take: 29 s by default.
      terminationGracePeriodSeconds: 60
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
        seccompProfile: { type: RuntimeDefault }
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          matchLabelKeys: [pod-template-hash]
          labelSelector:
            matchLabels: { app.kubernetes.io/name: app }
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          matchLabelKeys: [pod-template-hash]
          labelSelector:
            matchLabels: { app.kubernetes.io/name: app }
      containers:
        - name: app
          image: app
          # `Holdfast.service` and the `holdfast` commands read these variables.
          env:
            - { name: HOLDFAST_DISCOVER, value: 'dns:app-replicas:7400' }
            - name: HOLDFAST_SECRET
              valueFrom:
                secretKeyRef: { name: app-holdfast, key: secret }
            - { name: HOLDFAST_DATA, value: /data/holdfast }
            # The volume ends with its pod, so a survivor may recover a lost majority.
            - { name: HOLDFAST_EPHEMERAL, value: 'true' }
            # Keeps the data when all pods end: see docs/reference/backup-storage.md.
            # - { name: HOLDFAST_BACKUPS, value: 's3://bucket/shop' }
            # Serves probes and metrics, and no data.
            - { name: HOLDFAST_HTTP, value: '[::]:7401' }
            # The name that your program gives to `Holdfast.service`. `holdfast recover` needs it.
            - { name: HOLDFAST_CLUSTER, value: shop }
            # Allows creating a new cluster. For important data, set a deadline shortly after the first deploy instead, such
            # as 2030-01-31T18:00Z.
            - { name: HOLDFAST_CREATE, value: 'true' }
            # Spreads the voters over different machines. If your pods have a zone label, use
            # `metadata.labels['topology.kubernetes.io/zone']` instead.
            - name: HOLDFAST_ZONE
              valueFrom:
                fieldRef: { fieldPath: spec.nodeName }
          ports:
            - { name: web, containerPort: 8080 }
            - { name: holdfast, containerPort: 7400 }
            - { name: probes, containerPort: 7401 }
          # `/livez` responds while `node.start()` is pending. Probing the web port would restart a replica that is still
          # waiting for its data.
          startupProbe:
            httpGet: { path: /livez, port: probes }
            periodSeconds: 2
            failureThreshold: 150
          livenessProbe:
            httpGet: { path: /livez, port: probes }
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          # If you probe your own port instead, it must fail until `node.start()` has resolved.
          readinessProbe:
            httpGet: { path: /readyz, port: probes }
            periodSeconds: 2
            timeoutSeconds: 5
          lifecycle:
            # Gives load balancers time to stop sending requests. `sleep` requires Kubernetes 1.30.
            preStop:
              sleep: { seconds: 5 }
          resources:
            requests: { cpu: 500m, memory: 1Gi }
            # No CPU limit: a throttled leader misses heartbeats.
            limits: { memory: 1Gi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /data }
      volumes:
        # This volume survives a container restart, and is deleted with the pod.
        - name: data
          emptyDir: {}
