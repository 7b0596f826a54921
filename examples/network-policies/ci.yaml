# For a CI namespace that denies all traffic by default:
#   kubectl apply -n NAMESPACE -f ci.yaml
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: guestcluster-tasks
spec:
  podSelector:
    matchExpressions:
      - {key: tekton.dev/taskRun, operator: Exists}
  policyTypes: [Egress]
  egress:
    # DNS. OpenShift's pods listen on 5353.
    - ports: [{port: 53, protocol: UDP}, {port: 53}, {port: 5353, protocol: UDP}, {port: 5353}]
    # The API server, leased clusters, and the registries of load-image.
    - ports: [{port: 443}, {port: 6443}]
