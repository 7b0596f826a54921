#!/usr/bin/env bash
# Prints a folder with the Kubernetes clients for Python, Java and Node.js, and fills it the first time.
# It has python, java and node in env/bin, fabric8 in jars, and @kubernetes/client-node in node_modules.
set -euo pipefail

refuse() { echo "conda-clients: $*" >&2; exit 2; }

runtimes=(python=3.13 python-kubernetes=35.0.0 openjdk=25 nodejs=26)
spark=pyspark=4.1.2 # conda-forge has fabric8, in version 7.4.1, only as a part of Spark.
node_client=@kubernetes/client-node@2.0.3

folder=$(realpath -m "${RIG_CACHE:-$HOME/.cache/guestcluster-rig}/conda-forge/clients")
versions="${runtimes[*]} $spark $node_client"

create() {
  local prefix=$1
  shift
  CONDA_PKGS_DIRS=$folder/packages timeout --foreground 15m micromamba create --yes --root-prefix "$folder/root" \
    --prefix "$folder/$prefix" --override-channels --channel conda-forge "$@"
}

install_clients() {
  create env "${runtimes[@]}" &&
    create spark --no-deps "$spark" &&
    mv "$(find "$folder/spark" -type d -path '*/pyspark/jars')" "$folder/jars" &&
    micromamba env remove --yes --root-prefix "$folder/root" --prefix "$folder/spark" &&
    PATH=$folder/env/bin:$PATH npm install --ignore-scripts --no-audit --prefix "$folder" "$node_client" &&
    rm -rf "$folder/packages"
}

if ! grep -qsxF "$versions" "$folder/versions"; then
  command -v micromamba >/dev/null || refuse "micromamba, which downloads the clients, is not on PATH"
  rm -rf "$folder"
  mkdir -p "$folder"
  install_clients >"$folder.log" 2>&1 </dev/null || refuse "the installation failed: see $folder.log"
  echo "$versions" >"$folder/versions"
fi
echo "$folder"
