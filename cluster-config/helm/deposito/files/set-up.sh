#!/usr/bin/env bash
# Applies the buckets, policies and users of the chart's values. Running it again changes nothing.
# Each value is a file beside this script, so that no shell ever parses one.
set -euo pipefail
shopt -s nullglob
cd "$(dirname "$0")"
checksum=${1:?the checksum of the values}

# Process 1 ignores a signal that it does not handle, so the pod of a deleted Job would go on.
trap 'exit 143' TERM

# Newer values replace the files, also under a running pod. An older Job must not undo what the newer Job does.
mc() {
  if [ "$(<checksum)" != "$checksum" ]; then
    echo "stopped: the values have changed since this Job was created. See the newest set-up Job" >&2
    exit 1
  fi
  command mc "$@"
}

# shellcheck source-path=SCRIPTDIR
source ./connect.sh
# shellcheck source-path=SCRIPTDIR
source ./grants.sh
read_records

for file in bucket-*.name; do
  entry=${file%.name}
  bucket=store/$(<"$file")
  mc mb --ignore-existing "$bucket"
  if [ -e "$entry.versioning" ]; then mc version "$(<"$entry.versioning")" "$bucket"; fi
  if [ ! -e "$entry.anonymous" ]; then continue; fi
  if [ "$(<"$entry.anonymous")" = download ]; then
    remember "public:$(<"$file")"
    mc anonymous set download "$bucket"
  else
    mc anonymous set none "$bucket"
    forget "public:$(<"$file")"
  fi
done

for file in policy-*.name; do
  mc admin policy create -- store "$(<"$file")" "${file%.name}.json"
done

for file in user-*.name; do
  entry=${file%.name}
  remember "user:$(<"$file")"
  mc admin user add -- store "$(<"$file")" <"$entry.password"
  # Unlike `attach`, this also detaches the policies that the values no longer name.
  mc admin policy set -- store "$(<"$entry.policies")" "user=$(<"$file")"
done

handle_removed_grants
