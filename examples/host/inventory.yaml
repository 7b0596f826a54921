apiVersion: guestcluster.opdev.io/v1alpha1
kind: HostInventory
metadata:
  name: lab
  namespace: clusters
spec:
  credentialsRef:
    name: lab-ssh
  kubernetesVersion: v1.36.3
  # Replace these SSH addresses. The default pod network needs all hosts in one IPv4 subnet.
  hosts:
    - address: 192.0.2.10
      labels:
        role: control-plane
    - address: lab-2.example.com
    - address: "2001:db8::12"
