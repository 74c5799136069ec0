# A three-node Holdfast cluster: `kubectl apply -k deploy/kubernetes`.
# It needs a Secret: `kubectl -n holdfast create secret generic holdfast-secret --from-literal=secret=$(openssl rand -hex 32)`.
# docs/operators/how-to/kubernetes.md lists what to change first.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
# If you change the namespace, also change the host names in node.yaml, statefulset.yaml, backup/ and tls/.
namespace: holdfast
resources:
  - namespace.yaml
  - services.yaml
  - statefulset.yaml
  - disruption.yaml
  - network.yaml
components:
  # Nightly backups.
  # - backup
  # Certificates in place of that Secret, for etcd's clients and for users with fewer permissions. It must be listed last.
  # - tls
images:
  - name: holdfast
    # The image's name in the container registry that you push it to.
    newName: holdfast
    newTag: 0.9.0
# Applying a change to node.yaml triggers a rolling restart of the pods.
configMapGenerator:
  - name: holdfast
    files: [node.yaml]
