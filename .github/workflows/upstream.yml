# Finds what changes without a commit: a new release of Tekton, or a new advisory.
name: upstream
on:
  schedule:
    - cron: 41 3 * * 2
  workflow_dispatch:
permissions:
  contents: read
concurrency:
  group: upstream-${{ github.ref }}
jobs:
  upstream:
    name: make ${{ matrix.target }}
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    strategy:
      fail-fast: false
      matrix:
        target:
          - vulncheck
          - test-tekton
          - test-tekton TEKTON=latest GOTOOLCHAIN=auto # Tekton may need a newer Go than Guestcluster
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - run: make ci-runner
      - run: make in-debian
        env:
          TARGETS: ${{ matrix.target }}
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        if: failure()
        with:
          name: rig-logs-${{ strategy.job-index }}
          path: .cache/ci-logs
          include-hidden-files: true
          if-no-files-found: ignore
          retention-days: 14
