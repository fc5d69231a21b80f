#!/usr/bin/env bash
# Applies the buckets, policies and users of the chart's values. Running it again changes nothing.
# Each value is a file beside this script, so that no shell ever parses one.
set -euo pipefail
shopt -s nullglob
cd "$(dirname "$0")"
# shellcheck source-path=SCRIPTDIR
source ./connect.sh

for file in bucket-*.name; do
  entry=${file%.name}
  bucket=store/$(<"$file")
  mc mb --ignore-existing "$bucket"
  if [ -e "$entry.versioning" ]; then mc version "$(<"$entry.versioning")" "$bucket"; fi
  if [ -e "$entry.anonymous" ]; then mc anonymous set "$(<"$entry.anonymous")" "$bucket"; fi
done

for file in policy-*.name; do
  mc admin policy create -- store "$(<"$file")" "${file%.name}.json"
done

for file in user-*.name; do
  entry=${file%.name}
  mc admin user add -- store "$(<"$file")" <"$entry.password"
  # Unlike `attach`, this also detaches the policies that the values no longer name.
  mc admin policy set -- store "$(<"$entry.policies")" "user=$(<"$file")"
done
