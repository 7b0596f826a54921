#!/usr/bin/env bash
# Fails unless the newest finished run of the workflow test-all on main has passed, or there is none.
set -euo pipefail

# A run whose failed jobs are being repeated has no conclusion, and still counts as failed.
failed=$(gh run list --workflow test-all.yml --branch main --json attempt,conclusion,url \
  --jq 'map(select(.conclusion != "" or .attempt > 1))[:1][] | select(.conclusion != "success") | .url')
if [ -n "$failed" ]; then
  echo "weekly-result: the weekly tests have not passed: $failed" >&2
  echo "If they are running again, wait for the result." >&2
  echo "Otherwise fix the failure on main, and run them again before you release: gh workflow run test-all.yml" >&2
  exit 1
fi
echo "weekly-result: no failure of the weekly tests is known"
