apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: holdfast
  labels: { app.kubernetes.io/name: holdfast }
spec:
  serviceName: holdfast-nodes
  replicas: 3
  # All pods start at once, because a new cluster needs all of them. Updates still replace one pod at a time.
  podManagementPolicy: Parallel
  # A node that was just restarted gets this time to fetch what it missed before the next one stops.
  minReadySeconds: 10
  selector:
    matchLabels: { app.kubernetes.io/name: holdfast }
  template:
    metadata:
      labels: { app.kubernetes.io/name: holdfast }
      annotations:
        prometheus.io/scrape: 'true'
        prometheus.io/port: '7401'
    spec:
      # The same as HOLDFAST_STOP_TIMEOUT_MS below.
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
          # Two nodes on one machine would fail together, and the third has no majority.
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
            # A node may use `terminationGracePeriodSeconds` to save its state, so that it starts quickly.
            - name: HOLDFAST_STOP_TIMEOUT_MS
              value: '60000'
            # For commands inside of the pods, such as `holdfast status`.
            - name: HOLDFAST_ENDPOINTS
              value: holdfast-0.holdfast-nodes.holdfast.svc:7400,holdfast-1.holdfast-nodes.holdfast.svc:7400,holdfast-2.holdfast-nodes.holdfast.svc:7400
            # The registry may take a little less than half of it.
            - name: NODE_OPTIONS
              value: --max-old-space-size=1024
          ports:
            - { name: node, containerPort: 7400 }
            - { name: http, containerPort: 7401 }
          # A node with much data takes a while to start. This allows five minutes.
          startupProbe:
            httpGet: { path: /livez, port: http }
            periodSeconds: 5
            failureThreshold: 60
          # A busy node may answer late. Only one that stands still for a minute is restarted.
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
            # No limit for the CPU: a throttled leader misses heartbeats.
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
