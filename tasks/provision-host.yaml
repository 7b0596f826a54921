apiVersion: tekton.dev/v1
kind: Task
metadata:
  name: provision-host
  namespace: guestcluster-system
  labels:
    app.kubernetes.io/part-of: guestcluster
  annotations:
    tekton.dev/displayName: Provision hosts
spec:
  description: >-
    Claims SSH hosts, installs containerd and Kubernetes, forms a cluster with
    kubeadm and fills the instance's kubeconfig Secret once all nodes are Ready
    and cluster DNS answers. Another attempt resumes an interrupted one.
  params:
    - name: instance
      description: Name of the ClusterInstance.
    - name: namespace
      description: Namespace of the ClusterInstance.
    - name: instance-uid
      description: UID of the ClusterInstance.
    - name: api-host
      description: External host of the guest API.
    - name: kubeconfig-secret
      description: Existing Secret, owned by the ClusterInstance, that receives the kubeconfig.
    - name: identity-secret
      description: Secret whose key host-job.json lists the hosts, the template and the software.
    - name: run-uid
      description: UID of the PipelineRun. The controller rejects another run's Secret.
    - name: timeout
      description: Deadline of the step; shorter than the timeout of the pipeline task.
    - name: ready-timeout
      description: Deadline of each wait for the API server, etcd, the manifests, required pods, a Node or cluster DNS.
      default: 10m
    - name: reconnect
      description: How long a host may be unreachable, for example during a reboot.
      default: 5m
    - name: parallel
      description: Number of hosts to provision in parallel.
      default: "16"
  workspaces:
    - name: credentials
      description: SSH credentials, as files <Secret>/<key>.
      optional: true
      readOnly: true
  results:
    - name: api-endpoint
      description: External URL of the guest API.
    - name: ocp-version
      description: Version of Kubernetes, without a leading v.
    - name: failure
      description: Host and cause, if the step failed.
  volumes:
    - name: identity
      secret:
        secretName: $(params.identity-secret)
  steps:
    - name: provision-host
      image: ko://opdev.io/guestcluster/cmd/steps
      command: ["/ko-app/steps"]
      args:
        - provision-host
        - --instance=$(params.instance)
        - --namespace=$(params.namespace)
        - --instance-uid=$(params.instance-uid)
        - --api-host=$(params.api-host)
        - --kubeconfig-secret=$(params.kubeconfig-secret)
        - --run-uid=$(params.run-uid)
        - --timeout=$(params.timeout)
        - --ready-timeout=$(params.ready-timeout)
        - --reconnect=$(params.reconnect)
        - --parallel=$(params.parallel)
        - --identity-dir=/var/run/guestcluster/identity
        - --credentials=$(workspaces.credentials.path)
        - --api-endpoint-path=$(results.api-endpoint.path)
        - --ocp-version-path=$(results.ocp-version.path)
        - --failure-path=$(results.failure.path)
      volumeMounts:
        - name: identity
          mountPath: /var/run/guestcluster/identity
          readOnly: true
      env:
        - name: HOME
          value: /tekton/home
      computeResources:
        requests: {cpu: 10m, memory: 32Mi}
        limits: {cpu: 500m, memory: 128Mi}
      securityContext:
        runAsNonRoot: true
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities: {drop: [ALL]}
        seccompProfile: {type: RuntimeDefault}
