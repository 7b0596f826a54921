# The simulated guest runs no containers, so its API server is the application.
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {name: shop, namespace: default, labels: {kubernetes.io/service-name: shop}}
addressType: IPv4
endpoints: [{addresses: [10.0.2.2]}]
ports: [{port: 6443}]
---
apiVersion: route.openshift.io/v1
kind: Route
metadata: {name: shop, namespace: default}
spec:
  to: {kind: Service, name: shop}
  tls: {termination: reencrypt}
