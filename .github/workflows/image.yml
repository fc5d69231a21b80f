# Runs the real image in Docker, and the Helm chart in kind. `.ci/run` tests both without a container engine.
name: Image

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:

permissions:
  contents: read

jobs:
  docker:
    strategy:
      fail-fast: false
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm] # a release publishes the image for amd64 and arm64
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - run: docker build --tag deposito:trial .
      - name: Store a file, stop cleanly, and read it in a new container
        run: |
          export DEPOSITO_ROOT_USER=trial DEPOSITO_ROOT_PASSWORD="$RANDOM-$RANDOM-password"
          start() {
            docker run --detach --name "$1" --volume data:/data --env DEPOSITO_ROOT_USER --env DEPOSITO_ROOT_PASSWORD deposito:trial
          }
          start first
          .ci/try-server write docker exec first
          docker stop first
          test "$(docker wait first)" = 0
          start second
          .ci/try-server read docker exec second
      - if: failure()
        run: docker logs first; docker logs second

  kind:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: helm/kind-action@v1
        with:
          cluster_name: trial
      - run: docker build --tag deposito:trial . && kind load docker-image deposito:trial --name trial
      - name: Install the chart
        run: |
          helm install deposito cluster-config/helm/deposito --wait --timeout 10m \
            --set image.tag=trial,antiAffinity=preferred,persistence.size=2Gi \
            --set resources.requests.cpu=100m,resources.requests.memory=512Mi
          helm test deposito
      - name: Store a file, restart all pods, and read it through another
        run: |
          .ci/try-server write kubectl exec deposito-0 --
          kubectl rollout restart statefulset deposito
          kubectl rollout status statefulset deposito --timeout 10m
          .ci/try-server read kubectl exec deposito-2 --
      - if: failure()
        run: kubectl describe pods; kubectl logs --selector app.kubernetes.io/instance=deposito --prefix --tail 200
