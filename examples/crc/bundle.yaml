# Prepares a bundle before any pool needs it: docs/pools/bundles.md.
apiVersion: guestcluster.opdev.io/v1alpha1
kind: CRCBundle
metadata:
  name: crc-4.22.14-amd64
spec:
  version: 4.22.14
