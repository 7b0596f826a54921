# Save as .github/workflows/e2e.yml.
name: e2e
on: push
permissions:
  contents: read
jobs:
  e2e:
    runs-on: self-hosted
    timeout-minutes: 120
    steps:
      - name: Write the management cluster's kubeconfig
        env:
          CONTENT: ${{ secrets.GUESTCLUSTER_KUBECONFIG }}
        run: |
          test -n "$CONTENT" || { echo "This job did not get the secret GUESTCLUSTER_KUBECONFIG." >&2; exit 1; }
          umask 077 && printenv CONTENT > "$RUNNER_TEMP/management.kubeconfig"
      - uses: actions/checkout@v7
        with:
          repository: OWNER/REPO # Guestcluster's repository
          ref: COMMIT # the full hash of the commit that you installed
          path: guestcluster-source
      - uses: actions/setup-go@v7
        with:
          go-version: 1.27.x
          check-latest: true
          cache: false # a self-hosted runner keeps Go's cache
      - name: Build the plugin
        run: |
          GOWORK=off CGO_ENABLED=0 go build -C guestcluster-source -o "$RUNNER_TEMP/bin/" ./cmd/kubectl-guestcluster
          echo "$RUNNER_TEMP/bin" >> "$GITHUB_PATH"
          rm -rf guestcluster-source
      - uses: actions/checkout@v7
      - name: Test on a leased cluster
        id: test
        # The runner kills a cancelled step within seconds, so the grace period is short.
        run: |
          exec kubectl guestcluster run -n team-a --pool clusters/okd-pool --grace-period 5s \
            --requested-by "$GITHUB_SERVER_URL/$GITHUB_REPOSITORY/actions/runs/$GITHUB_RUN_ID" \
            --acquire-timeout 50m --ttl 1h \
            --diagnostics diagnostics --hold-on-failure 2h -- make e2e
        env:
          KUBECONFIG: ${{ runner.temp }}/management.kubeconfig
      - uses: actions/upload-artifact@v7
        if: failure() && steps.test.outcome == 'failure'
        with:
          name: diagnostics
          path: diagnostics
