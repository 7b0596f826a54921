#!/usr/bin/env bash
# Checks for programs and files: PROGRAM, PROGRAM:PACKAGE or /FILE:PACKAGE.
# As root on Debian, it installs the packages of those that are missing. Otherwise it lists them and fails.
set -euo pipefail
missing=() list=
for need in "$@"; do
  name=${need%%:*} package=${need##*:}
  if ! command -v "$name" >/dev/null && [[ $name != /* || ! -e $name ]]; then
    missing+=("$package") list+="  $name (Debian package $package)"$'\n'
  fi
done
[ -n "$list" ] || exit 0
apt=$(command -v apt-get || true)
if [ -z "$apt" ] || [ "$(id -u)" != 0 ]; then
  printf 'need: install these and try again:\n%s' "$list" >&2
  [ -z "$apt" ] || echo "For example: sudo apt-get install ${missing[*]}" >&2
  exit 2
fi
echo "install Debian packages: ${missing[*]}"
apt-get update -qq
DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends "${missing[@]}" >/dev/null
