# Three nodes of Holdfast: `kubectl apply -k deploy/kubernetes`. docs/deployment.md tells what to change before.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
# node.yaml and tls/ name it too.
namespace: holdfast
resources:
  - namespace.yaml
  - services.yaml
  - statefulset.yaml
  - disruption.yaml
  - network.yaml
components:
  # A backup each night.
  # - backup
  # Certificates for nodes and clients, from a secret. Use it for everything but a try. It has to come last.
  # - tls
images:
  - name: holdfast
    # The registry that you push the image to.
    newName: holdfast
    newTag: 0.4.0
# A change of this file restarts the pods one after the other.
configMapGenerator:
  - name: holdfast
    files: [node.yaml]
