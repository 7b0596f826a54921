# shellcheck shell=bash
# shellcheck disable=SC2154 # hack/stages.sh sets results and stage, and hack/records.sh sets tree
# Sourced by hack/stages.sh: lists what the result of a stage depends on, as git ls-tree does for $tree.
checkout=$PWD

# inputs lists the inputs of the current stage. If they cannot be listed, as with a broken import, every file counts.
inputs() {
  local list
  list=$results/inputs-$stage-$tree-$(git rev-parse HEAD)
  if [ ! -f "$list" ]; then
    declared_inputs >"$list" || { echo "test: cannot list the inputs of stage $stage, so every file counts" >&2; entries >"$list"; }
  fi
  cat "$list"
  echo "$(go version) ${GOFLAGS:-} ${TEKTON:-} ${KUBEVIRT:-} ${OPENSHIFT:-} ${KUBEBUILDER_ASSETS:-} ${KUBERNETES_PROGRAMS:-} ${HELM:-}"
}

declared_inputs() {
  if declare -F "reads_$stage" >/dev/null; then
    files "hack/(${0##*/}|(stages|inputs|records|test-env|need).sh|tools.(mod|sum))" && "reads_$stage"
  else
    entries | grep -vE $'(\\.md|\tdocs/.*\\.svg)$'
  fi
}

entries() { scratch_git -c core.quotePath=false ls-tree -r "$tree"; }

# files PATTERNS... lists the files, and all below the folders, whose whole path matches. Each pattern must match.
files() {
  local pattern
  for pattern; do
    entries | grep -E $'\t'"($pattern)(/|\$)" || { echo "test: no file matches $pattern: correct $0" >&2; return 1; }
  done
}

# shipped PATTERNS... is files without tests, their data and Markdown.
shipped() { files "$@" | grep -vE '_test\.go$|/testdata/|\.md$'; }

# file_names changes when any file is added, renamed or removed.
file_names() { entries | cut -f2 | git hash-object --stdin; }

# tagged_tests prints the path, after a tab, of each test file that needs a tag.
tagged_tests() { scratch_git grep -lE '^//go:build (integration|e2e)' "$tree" -- '*_test.go' | sed 's/^[^:]*:/\t/'; }

# tested lists what the go test of the current stage compiles, and the testdata of its packages. It calls
# stage_NAME, which must therefore leave everything but go_test, only and except to prepare_NAME.
tested() { instead_of_tests built_for_test; }

built_for_test() {
  local flags=(-test) packages=()
  while [ $# -gt 0 ]; do
    case $1 in
    -tags | --tags) flags+=("$1" "$2") && shift ;;
    -race | -tags=* | --tags=*) flags+=("$1") ;;
    ./*) packages+=("$1") ;;
    esac
    shift
  done
  [ ${#packages[@]} -gt 0 ] && built "${flags[@]}" "${packages[@]}"
}

# built ARGS... lists the sources, embedded files and go.mod of the packages that go list ARGS names, and of all that they import.
# Sources for other platforms count, and tests with other tags do not.
built() {
  local paths
  paths=$results/built-$(git hash-object --stdin <<<"$tree $PWD $*")
  if [ ! -f "$paths" ]; then
    go list -deps -f "$package_paths" "$@" >"$paths.new" && mv "$paths.new" "$paths" || return
  fi
  (cd "$checkout" && entries) | awk -F'\t' -v root="$checkout/" '
    FILENAME != "-" { if (sub(/^ignored /, "") && /_test\.go$/) next; wanted[$0]; next }
    { path = root $2; data = path; sub(/\/testdata\/.*/, "/testdata", data); module = path; sub(/\.sum$/, ".mod", module) }
    path in wanted || data in wanted || module in wanted { print; found = 1 }
    END { exit !found }' "$paths" -
}

# shellcheck disable=SC2016 # a Go template
package_paths='{{if and .Module .Module.Main}}{{$dir := .Dir}}{{.Module.GoMod}}
{{if .ForTest}}{{if eq .ImportPath (printf "%s [%[1]s.test]" .ForTest) (printf "%s_test [%[1]s.test]" .ForTest)}}{{$dir}}/testdata
{{end}}{{end}}{{range .GoFiles}}{{$dir}}/{{.}}
{{end}}{{range .CgoFiles}}{{$dir}}/{{.}}
{{end}}{{range .SFiles}}{{$dir}}/{{.}}
{{end}}{{range .EmbedFiles}}{{$dir}}/{{.}}
{{end}}{{range .IgnoredGoFiles}}ignored {{$dir}}/{{.}}
{{end}}{{end}}'

# What many stages share.

manifests() { shipped config tasks pipelines examples; }

# control_plane is what etcd and kube-apiserver are compiled from, and the CRDs of other projects.
control_plane() { files 'test/rig/third_party/(etcd|kube)' hack/compile.sh test/rig/standins/crds; }

rig() { built ./test/rig/... && shipped test/rig examples/operator/bundle Makefile 'hack/(compile|preflight).sh' .ko.yaml internal/host/podnode/scripts/confine.sh; }

# deployed is the rig with Guestcluster on it, and the programs and scripts that a user runs against it.
deployed() { rig && manifests && built ./cmd/... ./examples/... ./hack/clusterctl-layout ./hack/tekton-bundle && shipped cmd 'hack/[^/]*\.sh' hack/release; }
