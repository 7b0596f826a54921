name: test-all
on:
  schedule:
    - cron: 17 2 * * 6
  workflow_dispatch:
permissions:
  contents: read
concurrency:
  group: test-all-${{ github.ref }}
jobs:
  test-all:
    runs-on: ubuntu-24.04
    timeout-minutes: 360 # the limit of a GitHub-hosted runner
    strategy:
      fail-fast: false
      matrix:
        stages:
          - unit promql release compat apiserver faults race
          - rig guests network hosts conformance
          - vm cgroupv2
          - capi capispecs versions logins
          - e2e remote plain upgrade
          - install kind drain
          - operator olm clients
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          fetch-depth: 0 # the stages compat and upgrade need the commits of the releases
          persist-credentials: false
      # The stages versions, capispecs and clients get their programs from conda-forge.
      - uses: mamba-org/setup-micromamba@d7c9bd84e824b79d2af72a2d4196c7f4300d3476 # v3.0.0
        with:
          init-shell: none
      - run: make ci-runner
      - run: make in-debian
        env:
          TARGETS: test-all
          STAGES: ${{ matrix.stages }}
          TIME_LIMIT: 330m # a job that reaches its own timeout uploads no logs
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        if: failure()
        with:
          name: rig-logs-${{ strategy.job-index }}
          path: .cache/ci-logs
          include-hidden-files: true
          if-no-files-found: ignore
          retention-days: 14
