#!/usr/bin/env bash
# Fails if the newest run of the workflow test-all on main has failed. Unfinished and cancelled runs do not count.
set -euo pipefail

failed=$(gh run list --workflow test-all.yml --branch main --json conclusion,url \
  --jq 'map(select(.conclusion != "" and .conclusion != "cancelled"))[:1][] | select(.conclusion != "success") | .url')
if [ -n "$failed" ]; then
  echo "weekly-result: the weekly tests have failed: $failed" >&2
  echo "Fix the failure on main, and run them again before you release: gh workflow run test-all.yml" >&2
  exit 1
fi
echo "weekly-result: no failure of the weekly tests is known"
