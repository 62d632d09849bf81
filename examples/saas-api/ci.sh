#!/bin/sh
# Checks a pull request. It needs no server and no credentials.
# Usage: ./ci.sh [BASE], where BASE is the revision to compare with (default: origin/main).
set -eu
cd "$(dirname "$0")"

base=$(mktemp -d)
trap 'rm -rf "$base"' EXIT
git archive --output "$base/files.tar" "${1:-origin/main}" .
tar -xf "$base/files.tar" -C "$base"

dgate test
for environment in staging production; do
    dgate check --env "$environment"
    dgate plan --env "$environment" --from "$base/dgate.yaml" -f dgate.yaml --fail-on guard
done
