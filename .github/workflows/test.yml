name: test
on:
  push:
    branches: [main]
  pull_request:
permissions:
  contents: read
concurrency:
  group: test-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}
jobs:
  test:
    name: make ${{ matrix.target }} on ${{ matrix.image }}
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    strategy:
      fail-fast: false
      matrix:
        target: [verify, test, test-e2e, vulncheck, cross-build]
        image: [1.27-bookworm]
        include: # the README's two commands, with the newest Debian
          - {target: demo test, image: 1.27-trixie}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          fetch-depth: 0 # the compatibility checks need the commits of the releases
          persist-credentials: false
      - run: make ci-runner
      - run: make in-debian
        env:
          TARGETS: ${{ matrix.target }}
          GO_IMAGE_TAG: ${{ matrix.image }}
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        if: failure()
        with:
          name: rig-logs-${{ strategy.job-index }}
          path: .cache/ci-logs
          include-hidden-files: true
          if-no-files-found: ignore
          retention-days: 14
