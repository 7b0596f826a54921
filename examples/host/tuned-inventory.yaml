# An inventory with optional settings: docs/reference/host-reset.md and docs/reference/host-software.md.
apiVersion: guestcluster.opdev.io/v1alpha1
kind: HostInventory
metadata:
  name: tuned-lab
  namespace: clusters
spec:
  credentialsRef:
    name: lab-ssh
  kubernetesVersion: v1.38.0
  reset:
    reboot: OnDifference
    # Each reset deletes all that is in these directories.
    emptyDirectories: [/srv/volumes]
    # A lessee's changes of these kinds stay unnoticed too.
    ignoreDifferences:
      - changed file /home/*/.ssh/authorized_keys
      - new package *
  # Replace these addresses. A Node's address must be on one of its host's interfaces.
  hosts:
    - address: lab-1.example.com
      nodeAddress: 192.0.2.10
    - address: lab-2.example.com
      nodeAddress: 192.0.2.11
