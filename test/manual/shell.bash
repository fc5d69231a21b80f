# The shell in which a page's examples run. It expects NODE, MAIN, PROGRAMS, REAL_PATH and FIRST_PORT.
set -eE -o pipefail
trap 'echo "failed with code $?: $BASH_COMMAND" >&2' ERR

# Only these programs can be found, so that a new example cannot run `docker` or `useradd` on the tester's machine.
PATH=/nonexistent/bin
for program in $PROGRAMS; do
  eval "$program() { PATH=\$REAL_PATH command $program \"\$@\"; }"
done

# Each stand-in for a machine has eight ports: for S3, for the console, and for the peers of up to six disks.
port() { echo $((FIRST_PORT + 8 * $1 + $2)); }

declare -a servers

# launch MACHINE ARGUMENT…: starts `deposito server` or `deposito lend`, and keeps its output in server-MACHINE.log.
launch() {
  local machine=$1
  shift
  "$NODE" "$MAIN" "$@" --address "127.0.0.1:$(port "$machine" 0)" --console-address "127.0.0.1:$(port "$machine" 1)" \
    --peer-address "127.0.0.1:$(port "$machine" 2)" >"$HOME/server-$machine.log" 2>&1 &
  servers[machine]=$!
}

# start MACHINE ARGUMENT…: launches a server, and returns when it serves. For TLS, set `scheme` to https.
start() {
  launch "$@"
  until curl -so /dev/null "${scheme:-http}://127.0.0.1:$(port "$1" 1)/readyz" &&
    curl -so /dev/null "${scheme:-http}://127.0.0.1:$(port "$1" 0)/minio/health/live"; do
    kill -0 "${servers[$1]}" || return
    sleep 0.2
  done
}

stop() {
  kill "${servers[$1]}"
  wait "${servers[$1]}"
}

# run_nginx FILE: starts nginx with that part of an `http` block, and returns when it listens. Sets `nginx` to its id.
run_nginx() {
  # When started as root, nginx looks up its compiled-in user, which may not exist on this machine.
  echo "daemon off; master_process off; pid nginx.pid; user $(id -un) $(id -gn); events { }
    http { access_log off; $(printf '%s_temp_path nginx-temp; ' client_body proxy fastcgi uwsgi scgi) include $1; }" >nginx.conf
  (PATH=$REAL_PATH exec nginx -p "$HOME/" -c nginx.conf -e nginx.log) &
  nginx=$!
  until [ -e nginx.pid ]; do
    kill -0 $nginx || return
    sleep 0.2
  done
}

# A reader leaves a command that does not end in its terminal, and goes on in another.
deposito() {
  case "$*" in
    server\ *) start 0 "$@" ;;
    lend\ *) start 2 "$@" ;;
    *--watch*) read -r _ < <("$NODE" "$MAIN" "$@") ;;
    backup\ * | restore\ * | export\ * | import\ * | init\ * | mc\ * | cat\ *) "$NODE" "$MAIN" "$@" ;;
    *) "$NODE" "$MAIN" "$@" $json ;;
  esac
}

# record NUMBER [--json]: runs the function `step`, with that flag where deposito has it, and keeps its output and its exit code.
record() {
  local json=${2-} code=0
  step >"$HOME/step-$1.out" 2>"$HOME/step-$1.log" || code=$?
  echo $code >"$HOME/step-$1.code"
}

node() { "$NODE" "$@"; }

node_id() { jq -r .nodeId "$1/.deposito/server.json"; }

# Waits for the cluster's background work to make a command succeed.
eventually() { until "$@" >/dev/null 2>&1; do sleep 0.5; done; }

# status_is FILTER: whether jq's filter holds for the cluster's status.
status_is() { deposito status --json | jq -e "$1"; }

# holds NAME TEXT: whether the stored file has this content.
holds() { [ "$(deposito cat "$1")" = "$2" ]; }
