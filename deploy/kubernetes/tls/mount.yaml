apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: holdfast
spec:
  template:
    spec:
      containers:
        - name: node
          env:
            - { name: HOLDFAST_TLS_CA, value: /etc/holdfast-tls/ca.crt }
            - { name: HOLDFAST_TLS_CERT, value: /etc/holdfast-tls/tls.crt }
            - { name: HOLDFAST_TLS_KEY, value: /etc/holdfast-tls/tls.key }
          volumeMounts:
            # Do not use `subPath`: such a mount is not updated when the certificate is renewed.
            - { name: tls, mountPath: /etc/holdfast-tls }
      volumes:
        - name: tls
          secret: { secretName: holdfast-tls, defaultMode: 0440 }
