apiVersion: apps/v1
kind: Deployment
metadata:
  name: app
  labels: { app.kubernetes.io/name: app }
spec:
  replicas: 5
  # Old pods stop only once new ones are ready, and so hold the data. `Recreate` would lose them.
  strategy:
    type: RollingUpdate
    rollingUpdate: { maxSurge: 25%, maxUnavailable: 0 }
  selector:
    matchLabels: { app.kubernetes.io/name: app }
  template:
    metadata:
      labels: { app.kubernetes.io/name: app }
      annotations:
        prometheus.io/scrape: 'true'
        prometheus.io/port: '7401'
    spec:
      # Longer than the pause of `preStop`, your own shutdown, `handOver` (20 s) and `stopTimeoutMs` (10 s).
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
          # The program passes these on as options. `holdfast serve` and the other commands read them by themselves.
          env:
            - { name: HOLDFAST_DISCOVER, value: 'dns:app-replicas:7400' }
            # For data that matter, give a date shortly after the first deploy, such as 2030-01-31T18:00Z.
            - { name: HOLDFAST_CREATE, value: 'true' }
            # The voters run on different machines. If your pods have the label of their zone, take
            # `metadata.labels['topology.kubernetes.io/zone']`.
            - name: HOLDFAST_ZONE
              valueFrom:
                fieldRef: { fieldPath: spec.nodeName }
            - { name: HOLDFAST_TLS_CA, value: /etc/holdfast-tls/ca.crt }
            - { name: HOLDFAST_TLS_CERT, value: /etc/holdfast-tls/tls.crt }
            - { name: HOLDFAST_TLS_KEY, value: /etc/holdfast-tls/tls.key }
            - { name: HOLDFAST_TLS_SERVER_NAME, value: app-replicas }
          ports:
            - { name: web, containerPort: 8080 }
            - { name: holdfast, containerPort: 7400 }
            - { name: probes, containerPort: 7401 }
          # `/livez` responds while `start` waits. A probe of the web port would restart a replica that waits for its data.
          startupProbe:
            httpGet: { path: /livez, port: probes }
            periodSeconds: 2
            failureThreshold: 150
          livenessProbe:
            httpGet: { path: /livez, port: probes }
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          # The program opens this port once `Holdfast.start` has resolved.
          readinessProbe:
            tcpSocket: { port: web }
            periodSeconds: 2
          lifecycle:
            # Load balancers get this time to stop sending requests. It takes Kubernetes 1.30.
            preStop:
              sleep: { seconds: 5 }
          resources:
            requests: { cpu: 500m, memory: 1Gi }
            # No limit for the CPU: a throttled leader misses heartbeats.
            limits: { memory: 1Gi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: tls, mountPath: /etc/holdfast-tls, readOnly: true }
      volumes:
        # It outlives a restart of the container, and ends with the pod.
        - name: data
          emptyDir: {}
        - name: tls
          secret: { secretName: app-replicas-tls }
