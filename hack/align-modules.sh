#!/usr/bin/env bash
# Gives the rig's programs the library versions of the product, so that
# a package is compiled once for both. Run it after updating any of these modules.
set -euo pipefail
cd "$(dirname "$0")/../test/rig/third_party"
export LC_ALL=C

# Most other packages import one of these, and are compiled again for each of its versions.
libraries='^(golang.org/x/(net|sys|text|term|time|oauth2|crypto)@|google.golang.org/|go.(opentelemetry.io|yaml.in|uber.org)/|github.com/(prometheus|go-logr|spf13)/|github.com/grpc-ecosystem/grpc-gateway/)'

# requirements DIRECTORY prints the requirements of its go.mod, as MODULE@VERSION.
requirements() { sed -nE '/^(exclude|replace) /q; s/^(require |\t)([^ ]+) (v[^ ]+).*/\2@\3/p' "$1/go.mod" | sort -t@ -k1,1; }

# common joins two lists of MODULE@VERSION, and prints the second's entries for the modules in both.
common() { join -t@ -o 2.1,2.2 "$1" "$2"; }

# align DIRECTORY [PATTERN]
align() {
  local wanted selected
  wanted=$(common <(requirements "$1") <(requirements ../../..) | grep -E "${2:-$libraries}")
  while :; do
    awk '{ print "-require=" $0, "-dropexclude=" $0 }' <<<"$wanted" | xargs go -C "$1" mod edit
    selected=$(go -C "$1" list -mod=mod -m -f '{{.Path}}@{{.Version}}' all | sort -t@ -k1,1)
    selected=$(common <(echo "$wanted") <(echo "$selected"))
    [ "$selected" != "$wanted" ] || break
    # Go ignores a requirement of an excluded version. A replacement would not share the build cache.
    grep -vxF "$wanted" <<<"$selected" | sed 's/^/-exclude=/' | xargs go -C "$1" mod edit
  done
  go -C "$1" mod tidy
}

align etcd
align node
align ko .
# These share client-go with the product, which is compiled even if Kubernetes is not.
align coredns .
align kind .
align kuberouter .
