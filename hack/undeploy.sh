#!/usr/bin/env bash
# Destroys all clusters and removes the installation with its namespaces, without asking.
KUBECTL="${ON:-} kubectl" exec "$(dirname "$0")/uninstall.sh" --yes --purge --keep-opt-ins
