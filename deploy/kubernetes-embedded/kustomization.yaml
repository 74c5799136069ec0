# Deploys your own service with Holdfast embedded in each replica: `kubectl apply -k deploy/kubernetes-embedded`.
# It needs a Secret: `kubectl create secret generic app-holdfast --from-literal=secret=$(openssl rand -hex 32)`.
# After the first deploy, begin the cluster once: `kubectl exec app-0 -- npx holdfast init`.
# docs/operators/how-to/deploy-replicas.md shows the program, and lists what to change first.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - services.yaml
  - statefulset.yaml
  - disruption.yaml
images:
  - name: app
    # The image of your service.
    newName: app
    newTag: 1.0.0
