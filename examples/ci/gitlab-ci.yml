# Save as .gitlab-ci.yml. See docs/use/other-ci.md in Guestcluster's repository for the prerequisites.
# With a Docker or Kubernetes executor, add an image that has kubectl and kubectl-guestcluster.
e2e:
  timeout: 2h
  script:
    - export KUBECONFIG="$GUESTCLUSTER_KUBECONFIG" # a variable of type File
    - |
      kubectl guestcluster run -n team-a --pool clusters/okd-pool --requested-by "$CI_JOB_URL" \
        --no-in-cluster-config --acquire-timeout 50m --ttl 1h \
        --diagnostics diagnostics --hold-on-failure 2h -- make e2e
  artifacts:
    when: on_failure
    paths: [diagnostics]
