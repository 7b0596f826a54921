# A bundle from your own server, which has sha256sum.txt in the same directory.
apiVersion: guestcluster.opdev.io/v1alpha1
kind: CRCBundle
metadata:
  name: crc-4.22.14-amd64
spec:
  version: 4.22.14
  bundleURL: https://files.example.com/crc_libvirt_4.22.14_amd64.crcbundle
