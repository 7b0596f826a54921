#!/usr/bin/env bash
# Unpacks Debian 13's Docker below /docker. It also runs on Debian 12, whose own Docker saves images in an older format.
set -euo pipefail
sed -i 's/bookworm/trixie/' /etc/apt/sources.list
cd /tmp
apt-get -qq -o Acquire::Languages=none --error-on=any update
apt-get -qq download docker.io docker-cli docker-buildx
for package in *.deb; do dpkg-deb --extract "$package" /docker; done
