# Stops the temporary control plane except etcd, which the API server needs until its last connection has closed.
rm -f /etc/kubernetes/manifests/kube-{apiserver,controller-manager,scheduler}.yaml
sync /etc/kubernetes/manifests
while [[ $(ss -Htn state listening state established "sport = :$port") ]]; do sleep 0.5; done
