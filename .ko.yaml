# The step image and the controller are static: any base with CA certificates
# and a numeric non-root user will do.
defaultBaseImage: gcr.io/distroless/static:nonroot
defaultPlatforms:
  - linux/amd64
defaultEnv:
  - CGO_ENABLED=0
defaultLdflags:
  - -s
  - -w
# These repeat the Makefile's GOFLAGS, so that ko builds the same step image with and without make.
# kubectl guestcluster check reports a Task whose image differs from the installed one.
defaultFlags:
  - -buildvcs=false
  - -gcflags=all=-dwarf=false
# Only the controller gets the commit, so that the step image changes only with its code.
# Outside a Git checkout the commit is empty. make release replaces these flags with its own.
builds:
  - id: controller
    main: ./cmd/controller
    ldflags:
      - -s
      - -w
      - -X opdev.io/guestcluster/internal/version.version={{.Git.FullCommit}}
