#!/usr/bin/env bash
# Publishes the files of make release for a tag. docs/contribute/releasing.md lists the variables.
# Without arguments, it creates the GitHub release.
# With "packages FILE", it pushes the chart and the OLM images, and lists the digests to attest in the file.
set -euo pipefail
cd "$(dirname "$0")/.."
source hack/release-source.sh
export GOFLAGS="-buildvcs=false -trimpath -gcflags=all=-dwarf=false -ldflags=-s" CGO_ENABLED=0 LC_ALL=C

refuse() { echo "publish: $*" >&2; exit 2; }

create_release() {
  local flags=(--repo "${home#https://}" --verify-tag --title "$version" --generate-notes)
  [[ $version != *-* ]] || flags+=(--prerelease)
  # gh publishes the release only after all uploads.
  gh release create "$version" "${flags[@]}" "$work"/assets/*
}

# push_chart and push_olm_image add the pushed reference to $work/images.

push_chart() {
  local digest
  helm push ${plain:+--plain-http} "$dist/helm/guestcluster-${version#v}.tgz" "oci://$repository/charts" 2>&1 | tee "$work/helm.log"
  digest=$(sed -n 's/^Digest: //p' "$work/helm.log")
  [[ $digest == sha256:* ]] || refuse "helm push has printed no digest"
  echo "$repository/charts/guestcluster@$digest" >>"$work/images"
}

# push_olm_image NAME CONTEXT builds olm/NAME.Dockerfile, which runs no program and so needs no emulator.
push_olm_image() {
  # podman would add to an existing list, so each run has its own.
  local list=localhost/guestcluster-$1:${work##*.}
  podman build --platform linux/amd64,linux/arm64 --manifest "$list" --label "org.opencontainers.image.source=$home" \
    --label "org.opencontainers.image.revision=$commit" -f "$dist/olm/$1.Dockerfile" "$2"
  podman manifest push --all ${plain:+--tls-verify=false} --digestfile "$work/$1.digest" "$list" "docker://$repository/$1:$version"
  echo "$repository/$1@$(<"$work/$1.digest")" >>"$work/images"
}

push_packages() {
  cat "$dist"/{images,cluster-bootstrap-image,tekton-bundle}.txt >"$work/images"
  repository=$(sed -n '1s|/[^/]*$||p' "$work/images")
  # As for ko, a registry on this machine needs no TLS.
  plain=
  [[ $repository != localhost:* ]] || plain=1
  push_chart
  push_olm_image bundle "$dist/olm/bundle"
  mkdir "$work/catalog"
  sed "s|BUNDLE_IMAGE|$repository/bundle@$(<"$work/bundle.digest")|" "$dist/olm/catalog.yaml" >"$work/catalog/catalog.yaml"
  push_olm_image catalog "$work/catalog"
}

# list_subjects prints the assets and the images as sha256sum would. create_release writes the same assets again.
list_subjects() {
  (cd "$work/assets" && sha256sum -- *)
  sed -E 's|(:[^/@]*)?@sha256:| |; s|(.*) (.*)|\2  \1|' "$work/images"
}

if [ $# -eq 0 ]; then
  subjects='' programs=(gh)
elif [[ $# -eq 2 && $1 == packages ]]; then
  subjects=$2 programs=(helm podman sha256sum)
  rm -f "$subjects"
else
  refuse "use make publish or make publish-packages"
fi
version=${VERSION:-} home=${REPOSITORY_URL:-} dist=${DIST:-dist}
home=${home%/}
home=${home%.git}
[ -n "$version" ] || refuse "VERSION is not set: name the tag, as in VERSION=v0.1.0"
[[ $home =~ ^https://[^/]+/[^/]+/[^/]+$ ]] || refuse "REPOSITORY_URL '$home' is not the URL of a GitHub repository: use one such as https://github.com/OWNER/REPO"
for program in "${programs[@]}"; do
  command -v "$program" >/dev/null || refuse "$program is missing: install it, and log in if it needs that"
done

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
go build -C hack/release -ldflags=-s -o "$work/release" .
"$work/release" -version "$version" -out "$dist" -url "$home/releases/download/$version" -assets "$work/assets" assets
require_tag "$version"
commit=$(source_commit)
grep -qsxF "$commit" "$work/assets/commit.txt" || refuse "$dist was not built from the tag $version: run make release again"

if [ -z "$subjects" ]; then
  create_release
else
  push_packages
  mkdir -p "$(dirname "$subjects")"
  list_subjects >"$subjects"
fi
