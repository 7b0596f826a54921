# Save as .gitlab-ci.yml. See docs/use/other-ci.md in Guestcluster's repository for the prerequisites.
# With a Docker or Kubernetes executor, add an image that has kubectl and kubectl-guestcluster.
e2e:
  timeout: 2h
  script:
    - |
      if ! test -s "$GUESTCLUSTER_KUBECONFIG"; then
        echo "This job did not get the variable GUESTCLUSTER_KUBECONFIG as a file. Give it the type File, and protect it only if this branch is protected." >&2
        exit 1
      fi
    - export KUBECONFIG="$GUESTCLUSTER_KUBECONFIG"
    - |
      kubectl guestcluster run -n team-a --pool clusters/okd-pool --requested-by "$CI_JOB_URL" \
        --acquire-timeout 50m --ttl 1h \
        --diagnostics diagnostics --hold-on-failure 2h -- make e2e
  artifacts:
    when: on_failure
    paths: [diagnostics]
