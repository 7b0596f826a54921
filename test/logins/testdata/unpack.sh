#!/usr/bin/env bash
# unpack.sh DIR unpacks Debian's docker-registry and squid into DIR/root, with the libraries that this machine lacks.
# It installs nothing and starts no service.
set -euo pipefail
cd "$1"
mkdir -p lists/partial archives/partial root
apt=(apt-get -qq -o "Dir::State::Lists=$PWD/lists" -o "Dir::Cache=$PWD" -o Debug::NoLocking=true -o Acquire::Languages=none)
"${apt[@]}" --error-on=any update
"${apt[@]}" install --download-only --reinstall --no-install-recommends docker-registry squid squid-common squid-langpack
for package in archives/*.deb; do dpkg-deb --extract "$package" root; done
