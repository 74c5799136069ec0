apiVersion: batch/v1
kind: CronJob
metadata:
  name: holdfast-backup
spec:
  jobTemplate:
    spec:
      template:
        spec:
          containers:
            - name: backup
              env:
                - { name: HOLDFAST_SECRET, $patch: delete }
                - { name: HOLDFAST_TLS_CA, value: /etc/holdfast-tls/ca.crt }
                - { name: HOLDFAST_TLS_CERT, value: /etc/holdfast-tls/tls.crt }
                - { name: HOLDFAST_TLS_KEY, value: /etc/holdfast-tls/tls.key }
              volumeMounts:
                - { name: tls, mountPath: /etc/holdfast-tls }
          volumes:
            - name: tls
              secret: { secretName: holdfast-tls, defaultMode: 0440 }
