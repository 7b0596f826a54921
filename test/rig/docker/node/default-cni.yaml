# kind needs an object to create. boot.sh and kindnet.template replace the DaemonSet.
apiVersion: v1
kind: ServiceAccount
metadata: {name: kindnet, namespace: kube-system}
