send() { # arguments: file name, output file, further curl options
  path=$(printf %s "$1" | od -An -v -tx1 | tr -d ' \n' | sed 's/../%&/g')
  key=$(od -An -N16 -tx1 /dev/urandom | tr -d ' \n')
  response=$2
  shift 2
  for node in $NODES $NODES $NODES; do
    status=$(curl -s -o "$response" -w '%{http_code}' -u "$CLIENT" -H "Idempotency-Key: $key" "$@" "$node/v1/files/$path") || status=000
    case $status in
      2*) echo "$status" && return ;;
      429 | 5* | 000) sleep 1 ;; # without a response, the request may still have succeeded
      *) break ;;
    esac
  done
  cat "$response" >&2
  return 1
}

send "reports/report #3.pdf" response.json -T "report #3.pdf" -H "If-None-Match: *" &&
  send "reports/report #3.pdf" again.pdf
