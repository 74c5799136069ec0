apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: holdfast
  labels: { app.kubernetes.io/name: holdfast }
spec:
  serviceName: holdfast-nodes
  replicas: 3
  # All pods start at once, because bootstrapping requires all of them. Updates still replace one pod at a time.
  podManagementPolicy: Parallel
  # Gives a restarted node time to catch up before a rolling update stops the next one.
  minReadySeconds: 10
  selector:
    matchLabels: { app.kubernetes.io/name: holdfast }
  template:
    metadata:
      labels: { app.kubernetes.io/name: holdfast }
    spec:
      # Keep this equal to HOLDFAST_STOP_TIMEOUT_MS below.
      terminationGracePeriodSeconds: 60
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        # Gives the node access to its volume.
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      affinity:
        podAntiAffinity:
          # Two nodes on one machine would fail together, and leave the third without a quorum.
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: { app.kubernetes.io/name: holdfast }
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: { app.kubernetes.io/name: holdfast }
      containers:
        - name: node
          image: holdfast
          env:
            - name: HOLDFAST_ID
              valueFrom:
                fieldRef: { fieldPath: metadata.name }
            # For the node, and for commands run inside the pods.
            - name: HOLDFAST_SECRET
              valueFrom:
                secretKeyRef: { name: holdfast-secret, key: secret }
            # Lets a stopping node use `terminationGracePeriodSeconds` to save a snapshot, which speeds up its next start.
            - name: HOLDFAST_STOP_TIMEOUT_MS
              value: '60000'
            # For commands run inside the pods, such as `holdfast status`.
            - name: HOLDFAST_ENDPOINTS
              value: holdfast-0.holdfast-nodes.holdfast.svc:7400,holdfast-1.holdfast-nodes.holdfast.svc:7400,holdfast-2.holdfast-nodes.holdfast.svc:7400
            # The heap limit. The registry's state may use a little less than half of it.
            - name: NODE_OPTIONS
              value: --max-old-space-size=1024
          ports:
            - { name: node, containerPort: 7400 }
            - { name: http, containerPort: 7401 }
          # A node with a large state takes a while to start. This allows five minutes.
          startupProbe:
            httpGet: { path: /livez, port: http }
            periodSeconds: 5
            failureThreshold: 60
          # A busy node may respond late, so a node is restarted only after a minute without a response.
          livenessProbe:
            httpGet: { path: /livez, port: http }
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: { path: /readyz, port: http }
            periodSeconds: 5
            timeoutSeconds: 5
          resources:
            requests: { cpu: 500m, memory: 2Gi }
            # No CPU limit: a throttled leader misses heartbeats.
            limits: { memory: 2Gi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: config, mountPath: /etc/holdfast }
      volumes:
        - name: config
          configMap: { name: holdfast }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 10Gi }
