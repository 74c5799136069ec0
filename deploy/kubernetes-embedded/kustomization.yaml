# A service of your own whose replicas embed Holdfast: `kubectl apply -k deploy/kubernetes-embedded`. docs/deployment.md has the
# program, and tells what to change before.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - services.yaml
  - certificate.yaml
  - deployment.yaml
  - disruption.yaml
images:
  - name: app
    # The image of your service.
    newName: app
    newTag: 1.0.0
