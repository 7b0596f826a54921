# shellcheck shell=bash
# shellcheck disable=SC2154 # the caller of hack/stages.sh sets tier, and that sets results and stage
# Sourced by hack/stages.sh: records which stages have passed with which inputs, so that a run can resume.

# open_records STAGES... sets records, unless this is no git checkout. All worktrees of a clone share them.
open_records() {
  local stage
  [[ ${AFRESH:-0} == [01] ]] || { echo "test: AFRESH is '$AFRESH': use AFRESH=1 to run every stage again" >&2; return 2; }
  if [ ! -e .git ] || ! git rev-parse --verify --quiet HEAD >/dev/null; then
    echo "test: this is no git checkout, so a later run cannot resume this one" >&2
    return 0
  fi
  records=$(cd "$(git rev-parse --git-common-dir)" && pwd)/passed-stages/$tier
  mkdir -p "$records" "$results/objects" || return
  find "$records" -mindepth 1 -maxdepth 1 -mtime +30 -exec rm -rf {} +
  read_tree || return
  [[ ${AFRESH:-} != 1 || -n ${SHOW:-} ]] || for stage; do rm -rf "$(record)"; done
}

# scratch_git leaves the repository's index alone, and copies no untracked file into its objects.
scratch_git() {
  GIT_INDEX_FILE=$results/index GIT_OBJECT_DIRECTORY=$results/objects GIT_ALTERNATE_OBJECT_DIRECTORIES=$records/../../objects git "$@"
}

# read_tree sets tree to the id that git would give the working tree, with all files that it does not ignore.
read_tree() { scratch_git read-tree HEAD && scratch_git add --all && tree=$(scratch_git write-tree); }

record() { echo "$records/$stage-$(inputs | git hash-object --stdin)"; }

# modified prints when the inputs were last written, which shows a change that was undone.
modified() { inputs | cut -sf2 | xargs -d '\n' stat -c %y -- 2>/dev/null; }

# resume COMMAND restores the results of the current stage, or runs the command and records them.
resume() {
  local record times commit line=$results/$stage.line
  read_tree || { echo "$stage: cannot read the tree" >"$line"; return 1; }
  record=$(record) times=$(modified) commit=$(git rev-parse --short HEAD)
  if [ -z "${STAGES:-}" ] && [ -d "$record" ]; then
    cp "$record"/* "$results"
    return
  fi
  local passed=true
  "$1" || passed=false
  if ! read_tree || [ "$(record)" != "$record" ] || [ "$(modified)" != "$times" ]; then
    sed -i 's/$/; not recorded: its inputs changed meanwhile/' "$line"
  elif $passed; then
    [ ! -f "$record.failed" ] || sed -i "s/\$/; failed runs with these inputs: $(wc -l <"$record.failed")/" "$line"
    save_results "$record" "$commit"
  else
    rm -rf "$record"
    date >>"$record.failed"
  fi
  $passed
}

save_results() { # record, commit
  local copy
  copy=$(mktemp -d "$1.XXXXXX") &&
    find "$results" -maxdepth 1 -name "$stage.*" ! -name '*.json' -exec cp -t "$copy" {} + &&
    sed -i "s/\$/; earlier, $(date '+%F %R') at $2/" "$copy/$stage.line" &&
    rm -rf "$1" && mv "$copy" "$1"
}

# report_tree STAGES... names the commit and the tree, and fails unless all stages have passed on it.
report_tree() {
  local stage changes='' missing=''
  read_tree || return
  [ "$tree" = "$(git rev-parse 'HEAD^{tree}')" ] || changes=' with uncommitted changes'
  for stage; do [ -d "$(record)" ] || missing+=" $stage"; done
  echo -n "commit $(git rev-parse --short HEAD)$changes, tree ${tree:0:12}: "
  [ -z "$missing" ] || { echo "not yet passed:$missing"; return 1; }
  echo "all $# stages have passed"
}
