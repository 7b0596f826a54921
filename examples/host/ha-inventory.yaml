apiVersion: guestcluster.opdev.io/v1alpha1
kind: HostInventory
metadata:
  name: ha-lab
  namespace: clusters
spec:
  credentialsRef:
    name: lab-ssh
  kubernetesVersion: v1.38.0
  reset:
    # Reboot a host on which a lease left something that the reset does not know. Without this it is quarantined.
    reboot: OnDifference
  # Replace these SSH addresses. Each host must resolve and reach the management cluster's router.
  hosts:
    - address: 192.0.2.20
      labels: {role: control-plane, zone: a}
    - address: 192.0.2.21
      labels: {role: control-plane, zone: b}
    - address: 192.0.2.22
      labels: {role: control-plane, zone: c}
    - address: 192.0.2.23
    - address: 192.0.2.24
