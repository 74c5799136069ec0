# Requires TLS certificates from nodes and clients. cert-manager creates the secret `holdfast-tls` from `certificate.yaml`.
# Without cert-manager, remove that file from `resources` and create the secret yourself, with ca.crt, tls.crt and tls.key.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - certificate.yaml
patches:
  - target: { kind: StatefulSet, name: holdfast }
    path: mount.yaml
  - target: { kind: CronJob, name: holdfast-backup }
    path: mount-backup.yaml
