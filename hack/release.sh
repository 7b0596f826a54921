#!/usr/bin/env bash
# Pushes the images of a release and writes its files. docs/contribute/releasing.md lists the variables.
set -euo pipefail
cd "$(dirname "$0")/.."
source hack/progress.sh
source hack/release-source.sh
export GOFLAGS="-buildvcs=false -trimpath -gcflags=all=-dwarf=false -ldflags=-s" CGO_ENABLED=0 LC_ALL=C
umask 022

supported="linux/amd64 linux/arm64 darwin/amd64 darwin/arm64 windows/amd64"
version=${VERSION:-} repository=${KO_DOCKER_REPO:-} url=${DOWNLOAD_URL:-} dist=${DIST:-dist} home=${REPOSITORY_URL:-}
home=${home%/}
home=${home%.git}
if [[ $home == https://github.com/* ]]; then
  repository=${repository:-ghcr.io/$(tr A-Z a-z <<<"${home#https://github.com/}")} url=${url:-$home/releases/download/$version}
fi
platforms=$(tr ', ' '\n' <<<"${PLATFORMS:-$supported}" | sort -u)
image_platforms=$(sed -n '/^linux/p' <<<"$platforms")
ldflags="-s -w -X opdev.io/guestcluster/internal/version.version=$version"
programs=$(find -L config tasks pipelines examples -name '*.yaml' -exec grep -hoE 'ko://[A-Za-z0-9_./-]+' {} + | cut -c6- | sort -u)
rig=${RIG_CACHE:-$HOME/.cache/guestcluster-rig}/rig

refuse() { echo "release: $*" >&2; exit 2; }

check_settings() {
  # The version is also an image tag, a label value and part of object names.
  local number='(0|[1-9][0-9]{0,8})' platform
  local word="($number|[0-9]*[a-z][0-9a-z]*(-[0-9a-z]+)*)"
  [[ $version =~ ^v$number\.$number\.$number(-$word(\.$word)*)?$ && ${#version} -le 40 && $version != v0.0.0 ]] ||
    refuse "VERSION '$version' is not a release version: use one such as VERSION=v0.1.0 or v0.1.0-rc.1 (not v0.0.0; lower case, no '+', at most 40 characters)"
  for platform in $platforms; do
    [[ " $supported " == *" $platform "* ]] || refuse "PLATFORMS has the unsupported platform '$platform': choose from $supported"
  done
  [ -n "$image_platforms" ] || refuse "PLATFORMS has no platform for the images: add linux/amd64 or linux/arm64"
  [[ -z $home || ($home =~ ^https://[A-Za-z0-9.:-]+(/[A-Za-z0-9._~-]+)+$ && ($home != https://github.com/* || $home =~ ^https://github\.com/[^/]+/[^/]+$)) ]] ||
    refuse "REPOSITORY_URL '$home' is not the HTTPS URL of a repository: use one such as https://github.com/OWNER/REPO"
  [[ -z $url || $url =~ ^https?://[^[:space:]?#]+$ ]] || refuse "DOWNLOAD_URL '$url' is not the HTTP URL of a directory: use one such as https://example.com/$version"
  case $repository in
  ko.local | ko.local/* | kind.local | kind.local/* | *://*) refuse "KO_DOCKER_REPO '$repository' is not a repository in a registry: use one such as registry.example.com/guestcluster. For kind, install from the checkout: docs/start/quickstart.md#install-on-kind" ;;
  esac
  [[ ! -e $dist || (-d $dist && -z $(ls -A "$dist")) || (-f $dist/checksums.txt && -f $dist/tekton-bundle.txt) ]] ||
    refuse "DIST '$dist' exists and is not a release: remove it, or name another directory"
  [ -n "$repository" ] || hack/preflight.sh 2>/dev/null ||
    refuse "KO_DOCKER_REPO is not set, and this machine cannot run the test rig's registry: set it to a repository that you can push to"
}

# Bash ignores set -e inside a stage, so these functions chain their commands.

build_tools() {
  go build -v -o "$work/" ./hack/tekton-bundle ./hack/clusterctl-layout &&
    go build -C hack/release -v -o "$work/release" .
}

prepare_rig() {
  { "$rig" exec -- true || make -s rig-up; } &&
    go build -o "$work/" ./test/rig/cmd/baseindex &&
    "$rig" exec -- "$work/baseindex" >"$work/base"
}

# compile PLATFORM also fills the caches for ko, which cannot download modules inside the rig.
compile() (
  export GOOS=${1%/*} GOARCH=${1#*/}
  go build -v -ldflags "$ldflags" -o "$work/plugins/${GOOS}_$GOARCH/" ./cmd/kubectl-guestcluster &&
    if [ "$GOOS" = linux ]; then
      go build -v -ldflags "$ldflags" -o "$work/plugins/${GOOS}_$GOARCH/" $programs ./cmd/cluster-bootstrap
    fi
)

ko_build() {
  "${on[@]}" KO_DOCKER_REPO="$repository" "$ko" build --base-import-paths --tags "$version" --ldflags "$ldflags" \
    --platform "$(paste -sd, - <<<"$image_platforms")" --image-label "org.opencontainers.image.version=$version" \
    ${home:+--image-label "org.opencontainers.image.source=$home"} \
    ${commit:+--image-label "org.opencontainers.image.revision=$commit"} --sbom-dir "$out/sbom" "$@"
}

push_images() {
  ko_build $programs | sort >"$out/images.txt" || return
  # OpenShift's installer names no user, and the program writes to /etc/kubernetes. No installation needs this image.
  # oc refuses to mirror an OpenShift release that names an image with a tag, even beside a digest.
  ko_build --image-user 0:0 ./cmd/cluster-bootstrap | sed 's/:[^:/]*@/@/' >"$out/cluster-bootstrap-image.txt" || return
  local platform
  for platform in $image_platforms; do
    compgen -G "$out/sbom/controller-${platform/\//-}*" >/dev/null ||
      refuse "the base image has no variant for $platform: change KO_DEFAULTBASEIMAGE or PLATFORMS"
  done
}

push_tasks() {
  "${on[@]}" "$work/tekton-bundle" -f "$out/lessee-tasks.yaml" "$repository/tasks:$version" >"$out/tekton-bundle.txt"
}

write_clusterctl() (
  mkdir "$work/config" && cp -R config/clusterctl "$work/config/" && cd "$work" &&
    printf '%s' "$new_series" >>config/clusterctl/metadata.yaml &&
    ./clusterctl-layout -version "$version" -out "$out/clusterctl" <"$out/release.yaml"
)

write() { "$work/release" -version "$version" -out "$out" -plugins "$work/plugins" -url "$url" -home "$home" "$@"; }

check_settings
# The images replace the tag's in the repository's own packages, so make publish would refuse too late.
[[ -n ${KO_DOCKER_REPO:-} || $home != https://github.com/* ]] || require_tag "$version"
commit=$(source_commit)
mkdir -p "$(dirname "$dist")"
dist=$(cd "$(dirname "$dist")" && pwd)/$(basename "$dist")
# Beside the destination, so that a rename publishes it.
work=$(mktemp -d "${dist%/*}/.release.XXXXXX")
trap 'rm -rf "$work"' EXIT
out=$work/dist
mkdir "$out"
[ -z "$commit" ] || echo "$commit" >"$out/commit.txt"
open_log release

IFS=. read -r major minor _ <<<"${version#v}"
new_series=
if ! grep -q "{major: $major, minor: $minor," config/clusterctl/metadata.yaml; then
  new_series="- {major: $major, minor: $minor, $(grep -o 'contract: [a-z0-9]*' config/clusterctl/metadata.yaml | tail -n 1)}"$'\n'
  printf 'release: series %s is new. Add this line to config/clusterctl/metadata.yaml, so that later releases list it too:\n%s' "$major.$minor" "$new_series"
fi

if [ -n "$repository" ]; then
  on=(env) ko=$work/ko repository=${repository%/}
  stage "compile ko" go build -C test/rig/third_party/ko -v -o "$ko" github.com/google/ko
else
  echo "release: KO_DOCKER_REPO is not set, so the images are pushed to the test rig's registry. Only the rig can install this release."
  stage "prepare the rig's registry" prepare_rig
  on=("$rig" exec -- env "GOFLAGS=$GOFLAGS" "KO_DEFAULTBASEIMAGE=$(<"$work/base")") ko=ko
  repository=$("${on[@]}" printenv KO_DOCKER_REPO)
fi
stage "compile the release tools" build_tools
for platform in $platforms; do
  stage "compile for $platform" compile "$platform"
done
stage "push the images to $repository" push_images
stage "write the manifests and examples" write manifests
stage "write and validate the OLM bundle" write -platforms "$image_platforms" olm
stage "write the Helm chart" write chart
stage "write the clusterctl files" write_clusterctl
stage "write the archives" write archives
stage "write the licenses of the images" write -platforms "$image_platforms" licenses
stage "push the Tekton bundle" push_tasks
stage "write the checksums" write checksums

trap '' INT TERM HUP
[ ! -e "$dist" ] || mv "$dist" "$work/previous"
mv "$out" "$dist"
[ -n "$url" ] || echo "release: DOWNLOAD_URL is not set, so the krew manifest works only with krew's --archive flag."
echo "release: $version is in $dist"
