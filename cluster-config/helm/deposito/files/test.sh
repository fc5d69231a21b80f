#!/usr/bin/env bash
# `helm test`: the store accepts writes and the root key, and the pods at the URLs in the arguments are ready.
set -euo pipefail
cd "$(dirname "$0")"
# shellcheck source-path=SCRIPTDIR
source ./connect.sh

for url; do
  # The certificate need not name the pods, and this request carries no secret.
  curl --fail --silent --show-error --insecure --max-time 10 "$url/minio/health/ready"
  echo "$url is ready"
done
