name: readme
on:
  push:
    branches: [main]
  pull_request:
  schedule: # upstream's downloads can change without a commit here
    - cron: 43 3 * * 1
  workflow_dispatch:
permissions:
  contents: read
concurrency:
  group: readme-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}
jobs:
  kind:
    name: Kubernetes ${{ matrix.kubernetes }}
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    strategy:
      fail-fast: false
      matrix:
        # Each image is the default of a release of kind, from its pkg/apis/config/defaults/image.go.
        # Guests need Kubernetes 1.33, so the older management clusters have the README's guest.
        include:
          - kubernetes: "1.29" # kind 0.22
            image: kindest/node:v1.29.2@sha256:51a1434a5397193442f0be2a297b488b6c919ce8a3931be0ce822606ea5ca245
          - kubernetes: "1.30" # kind 0.23
            image: kindest/node:v1.30.0@sha256:047357ac0cfea04663786a612ba1eaba9702bef25227a794b52890dd8bcd692e
          - kubernetes: "1.31" # kind 0.25
            image: kindest/node:v1.31.2@sha256:18fbefc20a7113353c7b75b5c869d7145a6abd6269154825872dc59c1329912e
          - kubernetes: "1.32" # kind 0.27
            image: kindest/node:v1.32.2@sha256:f226345927d7e348497136874b6d207e0b32cc52154ad8323129352923a3142f
          - kubernetes: "1.33" # kind 0.29
            image: kindest/node:v1.33.1@sha256:050072256b9a903bd914c0b2866828150cb229cea0efe5892e2b644d5dd3b34f
            guest: true
          - kubernetes: "1.34" # kind 0.30
            image: kindest/node:v1.34.0@sha256:7416a61b42b1662ca6ca89f02028ac133a309a2a30ba309614e8ec94d976dc5a
            guest: true
          - kubernetes: "1.35" # kind 0.31
            image: kindest/node:v1.35.0@sha256:452d707d4862f52530247495d180205e029056831160e22870e37e3f6c1ac31f
            guest: true
          - kubernetes: "1.36" # a further image of kind 0.33
            image: kindest/node:v1.36.4@sha256:099e049362a1526b2db71494e1947aae99bd16290d7c895f2b7ea312e3cbfaed
            guest: true
          - kubernetes: "1.37" # kind 0.33
            image: kindest/node:v1.37.0@sha256:a1ed56cfb0e7b93589bdf97c8cd566405a265939e3620fc4f5de89adff580ae5
            guest: true
          - kubernetes: "1.38" # the README as it is
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/setup-go@d8cbb8045d7f43706b9177cceb36c1f91a6644d5 # v7.1.0
        with:
          go-version: 1.27.x
          check-latest: true
      - run: make readme-tools
      # GitHub's image raises the limit of inotify instances. The README must do that itself.
      - run: make ci-low-inotify
      - run: make test-readme
        env:
          NODE_IMAGE: ${{ matrix.image }}
          GUEST_IMAGE: ${{ matrix.guest && matrix.image || '' }}
