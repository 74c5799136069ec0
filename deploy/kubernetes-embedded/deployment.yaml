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
      # Must exceed the sum of the `preStop` sleep and the time that the option `shutdown` may take: 29 s by default.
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
          # Your program must pass these variables to Holdfast as options. The `holdfast` commands read them directly.
          env:
            - { name: HOLDFAST_DISCOVER, value: 'dns:app-replicas:7400' }
            # Keeps the replicas of different services apart. A rolling deploy cannot change it: replicas that have run
            # without a name have the name `holdfast`.
            - { name: HOLDFAST_CLUSTER, value: app }
            # Allows creating a new cluster. For important data, set a deadline shortly after the first deploy instead, such
            # as 2030-01-31T18:00Z.
            - { name: HOLDFAST_CREATE, value: 'true' }
            # Spreads the voters over different machines. If your pods have a zone label, use
            # `metadata.labels['topology.kubernetes.io/zone']` instead.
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
          # `/livez` responds while `Holdfast.start` is pending. Probing the web port would restart a replica that is still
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
          # The program opens this port once `Holdfast.start` has resolved.
          readinessProbe:
            tcpSocket: { port: web }
            periodSeconds: 2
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
            - { name: tls, mountPath: /etc/holdfast-tls, readOnly: true }
      volumes:
        # This volume survives a container restart, and is deleted with the pod.
        - name: data
          emptyDir: {}
        - name: tls
          secret: { secretName: app-replicas-tls }
