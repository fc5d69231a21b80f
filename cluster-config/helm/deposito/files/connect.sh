# shellcheck shell=bash
# Defines the alias `store` for mc, and waits until the store accepts writes and knows the root key.

# A variable, unlike an argument, is hidden from other users of the machine.
export MC_HOST_store="${STORE_SCHEME:?}://${DEPOSITO_ROOT_USER:?}:${DEPOSITO_ROOT_PASSWORD:?}@${STORE_ADDRESS:?}"

mc ready store
# After a change of the root key, the store knows it only once a pod has restarted with it.
until mc ls store >/dev/null; do sleep 5; done
