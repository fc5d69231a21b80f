# For a new installation, use the chart in ../helm/, whose pods replace a lost volume and scale without an operator.
# These manifests deploy a fixed cluster of three nodes on three machines. First create secrets.env next to this file:
#   (umask 077; printf 'DEPOSITO_SECRET=%s\nDEPOSITO_ADMIN_TOKEN=%s\n' "$(openssl rand -hex 32)" "$(openssl rand -hex 32)" > secrets.env)
#   kubectl apply -k .
# Registering a client needs DEPOSITO_ADMIN_TOKEN from that file. For a root key, add DEPOSITO_ROOT_USER and
# DEPOSITO_ROOT_PASSWORD to it.
# Before you apply them, build the image in the root of the checkout, push it to your registry, and add its name as
# `newName` to `images` below. VERSION is the `newTag` there.
#   docker build --tag registry.example.org/deposito:VERSION .
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - nodes.yaml
  - services.yaml
configMapGenerator:
  - name: configuration
    files: [cluster.json]
secretGenerator:
  - name: secrets
    envs: [secrets.env]
images:
  - name: deposito
    newTag: 0.11.0
