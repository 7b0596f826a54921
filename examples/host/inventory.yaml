apiVersion: guestcluster.opdev.io/v1alpha1
kind: HostInventory
metadata:
  name: lab
  namespace: clusters
spec:
  credentialsRef:
    name: lab-ssh
  kubernetesVersion: v1.38.0
  reset:
    # Reboot a host on which a lease left something that the reset does not know. Without this it is quarantined.
    reboot: OnDifference
  # Replace these SSH addresses. The hosts must reach each other over IPv4.
  hosts:
    - address: 192.0.2.10
      labels:
        role: control-plane
    - address: lab-2.example.com
    - address: "2001:db8::12"
