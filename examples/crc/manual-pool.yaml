# Without a public bundle: the disk image comes from your web server and its
# SSH key from your Secret. Each instance imports the disk separately.
apiVersion: guestcluster.opdev.io/v1alpha1
kind: ClusterPool
metadata:
  name: crc-manual-pool
  namespace: clusters
spec:
  type: crc
  minSize: 1
  maxSize: 2
  allowedNamespaces:
    matchExpressions:
      - key: kubernetes.io/metadata.name
        operator: In
        values: [ci]
  lease:
    defaultTTL: 2h
    maxTTL: 8h
    maxPerNamespace: 1
  template:
    # crc.qcow2 of a bundle, at a URL that CDI can reach.
    releaseImage: https://files.example.com/crc.qcow2
    bundleSSHKeyRef:
      name: crc-bundle-ssh-key
    pullSecretRef:
      name: pull-secret
    memory: 10752Mi
    cores: 4
    vmCPURequest: 2
    rootVolumeSize: 60Gi
