#!/usr/bin/env bash
# The package is only unpacked, so that this layer does not hide another's dpkg database.
set -euo pipefail
cd /tmp
apt-get -qq -o Acquire::Languages=none --error-on=any update
apt-get -qq download rust-coreutils
dpkg-deb --extract rust-coreutils_*.deb package
install -D package/usr/bin/coreutils /usr/local/lib/uutils/coreutils
# As on Ubuntu, only GNU's programs are replaced, and not hostname or kill, for example.
/usr/local/lib/uutils/coreutils --help | tr -s ', ' '\n' >applets
sed -nE 's#^(/usr)?/bin/##p' /var/lib/dpkg/info/coreutils.list | grep -xFf applets >replaced
while read -r name; do /bin/ln -s ../lib/uutils/coreutils "/usr/local/sbin/$name"; done <replaced
/usr/local/sbin/base64 --version
