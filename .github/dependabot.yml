version: 2
updates:
  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: monthly
    cooldown:
      default-days: 7
    groups:
      actions:
        patterns: ["*"]
  # The modules in test/rig/third_party pin what the tests run against, and no release contains them.
  - package-ecosystem: gomod
    directories: [/, /hack/release]
    schedule:
      interval: monthly
    cooldown:
      default-days: 7
    groups:
      modules:
        patterns: ["*"]
    # Their minor releases can require a newer Go, which would block the whole group. They are updated by hand.
    ignore:
      - dependency-name: k8s.io/*
        update-types: ["version-update:semver-minor"]
      - dependency-name: kubevirt.io/*
        update-types: ["version-update:semver-minor"]
      - dependency-name: github.com/tektoncd/*
        update-types: ["version-update:semver-minor"]
      # With a newer SDK than knative's, the controller panics at its start.
      - dependency-name: go.opentelemetry.io/*
        update-types: ["version-update:semver-minor"]
