#!/bin/sh
# Checks a pull request. It needs no server and no credentials.
# Usage: ./ci.sh [BASE], where BASE is the revision to compare with (default: origin/main).
set -eu
cd "$(dirname "$0")"

dgate test
for environment in staging production; do
    dgate check --env "$environment"
    dgate plan --env "$environment" --from "${1:-origin/main}" --fail-on guard
done
