apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: app
  labels: { app.kubernetes.io/name: app }
spec:
  # For fewer than three, also set HOLDFAST_VOTERS=1.
  replicas: 3
  serviceName: app-replicas
  # After a restart of all pods, the first is ready only once a second runs. The default policy would never start that one.
  podManagementPolicy: Parallel
  selector:
    matchLabels: { app.kubernetes.io/name: app }
  template:
    metadata:
      labels:
        app.kubernetes.io/name: app
        # Only for the headless service. Do not add it to the selector above, which cannot change.
        holdfast: replica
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
          labelSelector:
            matchLabels: { app.kubernetes.io/name: app }
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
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
            # Saves backups, for the loss of all volumes: see docs/reference/backup-storage.md.
            # - { name: HOLDFAST_BACKUPS, value: 's3://bucket/shop' }
            # Serves probes, and metrics for their token: see docs/operators/how-to/monitoring.md.
            - { name: HOLDFAST_HTTP, value: '[::]:7401' }
            # The name that your program gives to `Holdfast.service`. `holdfast init` and `recover` need it.
            - { name: HOLDFAST_CLUSTER, value: shop }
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
          # waiting for its data, or for `holdfast init`.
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
  # Each pod gets its volume back, also after scaling to zero.
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 10Gi }
