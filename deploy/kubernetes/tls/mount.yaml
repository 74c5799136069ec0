apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: holdfast
spec:
  template:
    metadata:
      # Without a secret, the metrics need no token.
      annotations:
        prometheus.io/scrape: 'true'
        prometheus.io/port: '7401'
    spec:
      containers:
        - name: node
          env:
            # A node has certificates or a secret, not both.
            - { name: HOLDFAST_SECRET, $patch: delete }
            - { name: HOLDFAST_TLS_CA, value: /etc/holdfast-tls/ca.crt }
            - { name: HOLDFAST_TLS_CERT, value: /etc/holdfast-tls/tls.crt }
            - { name: HOLDFAST_TLS_KEY, value: /etc/holdfast-tls/tls.key }
          volumeMounts:
            # Do not use `subPath`: such a mount is not updated when the certificate is renewed.
            - { name: tls, mountPath: /etc/holdfast-tls }
      volumes:
        - name: tls
          secret: { secretName: holdfast-tls, defaultMode: 0440 }
