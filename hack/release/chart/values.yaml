# Empty values select this release's images, so --reuse-values keeps no old image.
images:
  # The prefix of a mirror, such as registry.example.com/guestcluster. Names, tags and digests stay.
  repository: ""
  # Complete references, which override repository.
  controller: ""
  steps: ""

# Pull secrets of the controller and of its runs, such as [{name: guestcluster-registry}].
# You create them in guestcluster-system, in guestcluster-bundles and in each namespace with pools or inventories.
imagePullSecrets: []

# The controller. Each of its reconcilers runs in one replica, and another takes over if that fails.
# null removes a request or a limit, or all of them.
CONTROLLER_VALUES
# Its flags, such as [--ingress-domain=apps.example.com].
args: []
logLevel: info
# Its settings, such as {ingress-domain: apps.example.com}, for the ConfigMap config-controller. Each replaces its flag.
# While this is empty, the chart has no such ConfigMap, and you can manage your own.
config: {}

# For the controller's pods and the uninstall check's. A sidecar would keep the check running, so opt out of meshes here.
podLabels: {}
podAnnotations: {}

# A hook that refuses to uninstall while clusters exist.
uninstallCheck:
  enabled: true

# The controller's placement. Pools place their steps with template.stepPlacement.
nodeSelector: {}
tolerations: []
affinity: {}
topologySpreadConstraints: []
priorityClassName: ""

# For the download of crc bundles. The API server is exempt. The controller needs no proxy, and leased clusters use their pool's.
proxy:
  httpProxy: ""
  httpsProxy: ""
  noProxy: ""

# With these policies, only the controller assigns clusters and hosts, deleting the CRDs or namespaces that are in use
# needs a confirmation, and opening a pool to all namespaces gets a warning.
# Left out on Kubernetes 1.29.
admissionPolicy:
  enabled: true

# A ServiceMonitor, alerts and a dashboard. Needs the CRDs of the Prometheus Operator.
monitoring:
  enabled: false
  # Added to the three objects, for the selectors of your Prometheus and Grafana.
  labels: {}
