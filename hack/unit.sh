#!/bin/sh
# Runs the tests without a build tag, which need no cluster, no root and no further programs.
cd "$(dirname "$0")/.." || exit
exec go test ./...
