#!/usr/bin/env bash
# Installs Debian packages for programs that are missing: PROGRAM, PROGRAM:PACKAGE or /FILE:PACKAGE.
set -euo pipefail
missing=()
for need in "$@"; do
  command -v "${need%%:*}" >/dev/null || [[ $need == /* && -e ${need%%:*} ]] || missing+=("${need##*:}")
done
[ ${#missing[@]} -eq 0 ] && exit
echo "install Debian packages: ${missing[*]}"
apt-get update -qq
DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends "${missing[@]}" >/dev/null
