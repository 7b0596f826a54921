#!/usr/bin/env bash
# Prepares a GitHub-hosted Ubuntu runner for the rig, kind or a release.
set -euo pipefail
[ "${RUNNER_ENVIRONMENT:-}" = github-hosted ] ||
  { echo "ci-runner: this deletes installed software, so it runs only on a GitHub-hosted runner" >&2; exit 2; }

# GitHub promises 14 GB of disk, which is less than the rig needs.
sudo rm -rf /usr/local/lib/android /usr/share/dotnet /usr/share/swift /usr/local/.ghcup /opt/hostedtoolcache/CodeQL
# A container cannot load the modules, and kind needs the limits too.
sudo modprobe --all br_netfilter vxlan
sudo sysctl -w fs.inotify.max_user_instances=8192 fs.inotify.max_user_watches=1048576
df -h .
