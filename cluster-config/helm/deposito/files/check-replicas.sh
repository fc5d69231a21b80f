#!/usr/bin/env bash
# Fails if the cluster has a member beyond the first `replicas` pods. Files and the quorum may depend on that member.
set -euo pipefail
namespace=$1 name=$2 replicas=$3 api_address=$4 first_surplus_address=$5

options=(--silent --show-error --fail --max-time 10)
authority=${MC_CONFIG_DIR:?}/certs/CAs/ca.crt
if [ -e "$authority" ]; then options+=(--cacert "$authority"); fi
if [ "${MC_INSECURE:?}" = true ]; then options+=(--insecure); fi

# Standard input, unlike an argument, is hidden from other users of the machine.
read_status() {
  printf 'Authorization: Basic %s\n' "$(printf %s "${DEPOSITO_ROOT_USER:?}:${DEPOSITO_ROOT_PASSWORD:?}" | base64 --wrap=0)" |
    curl "${options[@]}" --header @- "${STORE_SCHEME:?}://$api_address/v1/cluster"
}

# The Service leads to a removed or hung pod until its readiness probe has failed three times. Each attempt needs a new
# connection to reach another pod, and curl's --retry would keep the old one.
wait_for_status() {
  until status=$(read_status); do
    if ((SECONDS >= 30)); then return 1; fi
    sleep 1
  done
}

refuse() {
  echo "If this stops a rollback, Helm refuses upgrades until another rollback succeeds, such as to the deployed revision."
  exit 1
}

if ! wait_for_status; then
  # A rollback must be able to repair a store that is down. A pod has a name in DNS even while it is not ready.
  unknown_host=6 code=0
  curl --silent --output /dev/null --max-time 30 "$STORE_SCHEME://$first_surplus_address/livez" || code=$?
  if ((code == unknown_host)); then
    echo "warning: the store does not list its members. Going on, because no pod $name-$replicas runs"
    exit 0
  fi
  echo "replicas: $replicas stops the pod $name-$replicas, and the store does not say whether it needs that pod."
  echo "Keep the number of pods until the store answers. If that pod is no member, run Helm with --no-hooks."
  refuse
fi

declare -A surplus=()
# An operator may have renamed a member's machine, but its host is always its pod.
member="\"host\": ?\"($name-([0-9]+)\.$name-pods\.$namespace\.[^\"]*)\"(.*)"
while [[ $status =~ $member ]]; do
  if ((BASH_REMATCH[2] >= replicas)); then surplus[${BASH_REMATCH[1]}]=1; fi
  status=${BASH_REMATCH[3]}
done
if ((${#surplus[@]} == 0)); then exit 0; fi

echo "replicas: $replicas leaves out members of the cluster, so files may become unreadable."
echo "If their pods have already stopped, raise replicas again. Remove the members while they run, and then try again:"
for machine in "${!surplus[@]}"; do
  echo "  kubectl --namespace $namespace exec $name-0 -- deposito node remove $machine --wait"
done
echo "A removal that leaves too few pods lists its consequences instead. To accept them, add --force."
refuse
