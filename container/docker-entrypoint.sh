#!/bin/sh
# The image's entry point, at the path that MinIO's image uses. Runs `deposito` with the container's command.

# Compose files write both `server /data` and `minio server /data`.
case "$1" in minio | deposito) shift ;; esac

# The entry point of the image minio/mc was `mc` itself.
case "$1" in
  mc) exec "$@" ;;
  alias | anonymous | policy | version | ready | admin | config | --insecure) exec mc "$@" ;;
  # deposito has these words too.
  mb | ls) if env | grep -q '^MC_HOST_'; then exec mc "$@"; fi ;;
  -C | --config-dir | --config-dir=*) case " $* " in *" server "*) ;; *) exec mc "$@" ;; esac ;;
esac

# Compose files for Bitnami's image give no command and mount their volume here. The default command would leave that
# volume empty, and put the data into an anonymous volume that `docker compose down` detaches.
if [ "$*" = "server /data" ] && mountpoint -q /bitnami/minio/data; then
  set -- server /bitnami/minio/data
fi

exec deposito "$@"
