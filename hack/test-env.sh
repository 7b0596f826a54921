# shellcheck shell=bash
# Sourced by the scripts that run tests.

# The Makefile's flags. With -trimpath, copies of the tree share the build cache.
export GOFLAGS=${GOFLAGS:--buildvcs=false -trimpath -gcflags=all=-dwarf=false -ldflags=-s} CGO_ENABLED=${CGO_ENABLED:-0}
# Compiler, linker, tests and their API servers trade memory for fewer garbage collections.
export GOGC=${GOGC:-400} GOMEMLIMIT=${GOMEMLIMIT:-6GiB}
