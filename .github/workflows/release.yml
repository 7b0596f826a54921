name: release
on:
  push:
    tags: ['v[0-9]+.[0-9]+.[0-9]+', 'v[0-9]+.[0-9]+.[0-9]+-*']
  workflow_dispatch: # a trial, which publishes nothing
permissions:
  contents: read
concurrency:
  group: release-${{ github.ref }}
jobs:
  weekly:
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      contents: read
      actions: read
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - run: make ci-weekly-result
        env:
          GH_TOKEN: ${{ github.token }}
  test:
    name: make ${{ matrix.target }}
    needs: weekly
    runs-on: ubuntu-24.04
    timeout-minutes: 360 # the limit of a GitHub-hosted runner
    strategy:
      fail-fast: false
      matrix:
        target: [test-release, vulncheck, cross-build]
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          fetch-depth: 0 # the compatibility checks need the commits of the releases
          persist-credentials: false
      - run: make ci-runner
      - run: make in-debian
        env:
          TARGETS: ${{ matrix.target }}
          TIME_LIMIT: 330m # a job that reaches its own timeout uploads no logs
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        if: failure()
        with:
          name: rig-logs-${{ matrix.target }}
          path: .cache/ci-logs
          include-hidden-files: true
          if-no-files-found: ignore
          retention-days: 14
  trial:
    if: ${{ github.event_name == 'workflow_dispatch' }}
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    services:
      registry:
        image: docker.io/library/registry:3
        ports: ["5000:5000"]
    env:
      VERSION: v0.1.0-trial
      REPOSITORY_URL: ${{ github.server_url }}/${{ github.repository }}
      KO_DOCKER_REPO: localhost:5000/guestcluster
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/setup-go@d8cbb8045d7f43706b9177cceb36c1f91a6644d5 # v7.1.0
        with:
          go-version: 1.27.x
          check-latest: true
          cache: false
      - run: make ci-runner
      - run: make ci-trial-tag
      - run: make release
      - run: make publish-packages
  release:
    needs: test
    if: ${{ github.event_name == 'push' }}
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    permissions:
      contents: write
      packages: write
      id-token: write
      attestations: write
    env:
      VERSION: ${{ github.ref_name }}
      # The registry, the download URL and the links follow from this.
      REPOSITORY_URL: ${{ github.server_url }}/${{ github.repository }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/setup-go@d8cbb8045d7f43706b9177cceb36c1f91a6644d5 # v7.1.0
        with:
          go-version: 1.27.x
          check-latest: true
          cache: false # a release uses nothing that another run has compiled
      - run: make ci-runner
      - uses: docker/login-action@4907a6ddec9925e35a0a9e82d7399ccc52663121 # v4.1.0
        with:
          registry: ghcr.io
          username: ${{ github.actor }}
          password: ${{ github.token }}
      - run: make release
      # helm and podman read Docker's login.
      - run: make publish-packages
      - uses: actions/attest@1e69f48acb82d1966a394da916b4c1698aa569d6 # v4.2.2
        if: ${{ !github.event.repository.private }} # a private repository would need GitHub Enterprise Cloud
        with:
          subject-checksums: bin/attestation-subjects.txt
      - run: make publish
        env:
          GH_TOKEN: ${{ github.token }}
  lease:
    name: Install the release on kind and lease a cluster
    needs: release
    if: ${{ !github.event.repository.private }} # the download has no login
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    permissions:
      contents: read
      attestations: read
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/setup-go@d8cbb8045d7f43706b9177cceb36c1f91a6644d5 # v7.1.0
        with:
          go-version: 1.27.x
          check-latest: true
          cache: false
      - run: make ci-runner
      - run: make readme-tools
      - run: make test-published
        env:
          VERSION: ${{ github.ref_name }}
          REPOSITORY_URL: ${{ github.server_url }}/${{ github.repository }}
          GH_TOKEN: ${{ github.token }} # only gh uses it, to read the attestation
  install:
    name: Install the plugin on ${{ matrix.runner }}
    needs: release
    if: ${{ !github.event.repository.private }} # the action has no login
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 15
    strategy:
      fail-fast: false
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm, macos-15-intel, macos-latest, windows-latest]
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          sparse-checkout: hack/ci
          persist-credentials: false
      - uses: ./
        with:
          version: ${{ github.ref_name }}
          download-url: ${{ github.server_url }}/${{ github.repository }}/releases/download/${{ github.ref_name }}
