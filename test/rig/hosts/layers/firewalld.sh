#!/usr/bin/env bash
# Debian 12 has firewalld 1.3. Version 2, as on RHEL 10, comes from Debian 13: its two
# packages are Python only, and apt resolves their dependencies in Debian 12.
set -euo pipefail
sed 's/bookworm/trixie/' /etc/apt/sources.list >/etc/apt/sources.list.d/trixie.list
cat >/etc/apt/preferences.d/trixie <<END
Package: firewalld python3-firewall
Pin: release n=trixie
Pin-Priority: 990

Package: *
Pin: release n=trixie
Pin-Priority: -1
END
apt-get -qq -o Acquire::Languages=none --error-on=any update
apt-get -qq install --no-install-recommends firewalld ipset tlog # RHEL installs ipset with firewalld, and records with tlog
rm /etc/apt/sources.list.d/trixie.list /etc/apt/preferences.d/trixie
