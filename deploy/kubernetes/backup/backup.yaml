# Backs up the whole registry each night, and keeps the backups for two weeks. Copy them to other storage as well.
# If authentication is enabled (`holdfast auth enable`), the job logs in with the token in the secret `holdfast-backup`:
# see docs/operators/how-to/backup.md.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: holdfast-backups
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests: { storage: 20Gi }
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: holdfast-backup
spec:
  schedule: '15 2 * * *'
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 3
      activeDeadlineSeconds: 3600
      template:
        metadata:
          labels: { holdfast-client: 'true' }
        spec:
          restartPolicy: Never
          automountServiceAccountToken: false
          enableServiceLinks: false
          securityContext:
            runAsNonRoot: true
            runAsUser: 1000
            runAsGroup: 1000
            fsGroup: 1000
            seccompProfile: { type: RuntimeDefault }
          containers:
            - name: backup
              image: holdfast
              command:
                - sh
                - -ec
                - |
                  token=/etc/holdfast-login/token
                  if [ -e $token ]; then export HOLDFAST_USER_TOKEN_FILE=$token; fi
                  holdfast snapshot save "/backups/$(date -u +%Y-%m-%dT%H%M%S).hfb"
                  find /backups -name '*.hfb' -mtime +14 -delete
              env:
                - { name: HOLDFAST_ENDPOINTS, value: 'holdfast.holdfast.svc:7400' }
                - name: HOLDFAST_SECRET
                  valueFrom:
                    secretKeyRef: { name: holdfast-secret, key: secret }
              resources:
                requests: { cpu: 100m, memory: 256Mi }
                limits: { memory: 256Mi }
              securityContext:
                allowPrivilegeEscalation: false
                readOnlyRootFilesystem: true
                capabilities: { drop: [ALL] }
              volumeMounts:
                - { name: backups, mountPath: /backups }
                - { name: login, mountPath: /etc/holdfast-login, readOnly: true }
          volumes:
            - name: backups
              persistentVolumeClaim: { claimName: holdfast-backups }
            - name: login
              secret: { secretName: holdfast-backup, optional: true, defaultMode: 0440 }
