# Only the controller changes claims, whatever RBAC grants. Needs Kubernetes 1.30 or OpenShift 4.17.
#
# A restore from a backup needs the verb restore on the resource claims of guestcluster.opdev.io,
# from a ClusterRoleBinding. cluster-admin has it.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: guestcluster-claims
  labels:
    app.kubernetes.io/part-of: guestcluster
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
    - apiGroups: [guestcluster.opdev.io]
      apiVersions: ["*"]
      operations: [CREATE, UPDATE]
      resources: [clusterinstances, hosts]
    # These reserve instances and hosts, grant holds, or make something available.
    - apiGroups: [guestcluster.opdev.io]
      apiVersions: ["*"]
      operations: [UPDATE]
      resources: [clusterleases/status, clusterinstances/status, clusterpools/status, hosts/status]
    - apiGroups: [infrastructure.cluster.x-k8s.io]
      apiVersions: ["*"]
      operations: [UPDATE]
      resources: [sshmachines/status, sshmachinetemplates/status]
  matchConditions:
  - name: not-the-controller
    expression: request.userInfo.username != 'system:serviceaccount:guestcluster-system:guestcluster-controller'
  variables:
  - name: fields
    expression: >-
      request.resource.resource == 'hosts' ?
      ['consumerRef', 'claim', 'reset', 'hostKey', 'bastionHostKey', 'machineID'] : ['claimRef']
  # The controller finds the Hosts to release by these labels.
  - name: labels
    expression: >-
      request.resource.resource == 'hosts' ?
      ['guestcluster.opdev.io/consumer-uid', 'guestcluster.opdev.io/inventory'] : []
  - name: new
    expression: dyn(object)
  - name: old
    expression: "request.operation == 'CREATE' ? dyn({}) : dyn(oldObject)"
  - name: changed
    expression: >-
      request.?subResource.orValue('') == 'status' ? ['status'] :
      variables.fields.filter(f, variables.new.?spec[?f] != variables.old.?spec[?f]).map(f, 'spec.' + f) +
      variables.labels.filter(l, variables.new.?metadata.?labels[?l] != variables.old.?metadata.?labels[?l]).map(l, 'the label ' + l)
  validations:
  - expression: >-
      size(variables.changed) == 0 ||
      authorizer.group('guestcluster.opdev.io').resource('claims').check('restore').allowed()
    reason: Forbidden
    messageExpression: >-
      'only the Guestcluster controller may change ' + variables.changed.join(', ') +
      '; a restore from a backup needs a cluster administrator'
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: guestcluster-claims
  labels:
    app.kubernetes.io/part-of: guestcluster
spec:
  policyName: guestcluster-claims
  validationActions: [Deny]
---
# Keeps "kubectl delete -f" from deleting what applying the manifests again cannot restore.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: guestcluster-deletion
  labels:
    app.kubernetes.io/part-of: guestcluster
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
    # Without resourceNames, which the deletion of a collection does not match.
    - apiGroups: [apiextensions.k8s.io]
      apiVersions: [v1]
      operations: [DELETE]
      resources: [customresourcedefinitions]
    - apiGroups: [""]
      apiVersions: [v1]
      operations: [DELETE]
      resources: [namespaces]
      resourceNames: [guestcluster-system, guestcluster-bundles]
    - apiGroups: [""]
      apiVersions: [v1]
      operations: [DELETE]
      resources: [configmaps]
      resourceNames: [trusted-ca]
  matchConditions:
  - name: not-confirmed
    expression: dyn(oldObject).metadata.?annotations[?'guestcluster.opdev.io/confirm-deletion'].orValue('') != 'true'
  - name: not-terminating
    expression: "!has(dyn(oldObject).metadata.deletionTimestamp)"
  variables:
  - name: old
    expression: dyn(oldObject)
  # Other projects use the same CRD names. hack/check-crds.sh and hack/uninstall.sh apply the same two rules.
  - name: ownKind
    expression: >-
      variables.old.spec.group == 'guestcluster.opdev.io' &&
      'guestcluster' in variables.old.spec.names.?categories.orValue([])
  - name: ownProviderKind
    expression: >-
      variables.old.spec.group == 'infrastructure.cluster.x-k8s.io' &&
      variables.old.spec.names.plural in ['sshclusters', 'sshclustertemplates', 'sshmachines', 'sshmachinetemplates'] &&
      variables.old.spec.versions.exists(v, v.name == 'v1alpha1' && (
        v.?schema.?openAPIV3Schema.?properties.?spec.?properties.?inventoryRef.hasValue() ||
        v.?schema.?openAPIV3Schema.?properties.?spec.?properties.?template.?properties.?spec.?properties.?inventoryRef.hasValue()))
  # The confirmed deletion of its namespace includes the ConfigMap.
  - name: filledCA
    expression: >-
      request.namespace == 'guestcluster-bundles' && has(variables.old.data) &&
      !has(namespaceObject.metadata.deletionTimestamp)
  - name: protected
    expression: >-
      request.resource.resource == 'namespaces' ||
      (request.resource.resource == 'configmaps' ? variables.filledCA : variables.ownKind || variables.ownProviderKind)
  validations:
  - expression: "!variables.protected"
    reason: Forbidden
    message: >-
      it holds data of Guestcluster's users. To undo "kubectl delete -f", apply the same manifests again.
      To uninstall, run uninstall.sh (docs/install/uninstall.md).
      To delete it with its contents, first annotate it with guestcluster.opdev.io/confirm-deletion=true
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: guestcluster-deletion
  labels:
    app.kubernetes.io/part-of: guestcluster
spec:
  policyName: guestcluster-deletion
  validationActions: [Deny]
---
# Deleting the last entry of allowedNamespaces looks like closing a pool, but an empty selector matches everything.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: guestcluster-open-pools
  labels:
    app.kubernetes.io/part-of: guestcluster
spec:
  failurePolicy: Ignore
  matchConstraints:
    resourceRules:
    - apiGroups: [guestcluster.opdev.io]
      apiVersions: ["*"]
      operations: [UPDATE]
      resources: [clusterpools]
  variables:
  # Whether the pool is open before and after the update.
  - name: open
    expression: >-
      [dyn(oldObject).spec, dyn(object).spec].map(spec, has(spec.allowedNamespaces) &&
        size(spec.allowedNamespaces.?matchLabels.orValue({})) == 0 &&
        size(spec.allowedNamespaces.?matchExpressions.orValue([])) == 0)
  validations:
  - expression: variables.open[0] || !variables.open[1]
    message: >-
      spec.allowedNamespaces is now empty, which allows every namespace.
      To allow only the pool's own namespace, remove the whole field
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: guestcluster-open-pools
  labels:
    app.kubernetes.io/part-of: guestcluster
spec:
  policyName: guestcluster-open-pools
  validationActions: [Warn]
---
# No reset or deprovision run can start in a terminating namespace. The next three policies therefore refuse to delete
# a namespace whose clusters would keep running. The API server evaluates each policy once for every object of its
# paramKind in that namespace.
#
# They ignore failures. Otherwise a missing CRD, or a cache that is still empty after a restart of the API server,
# would block the deletion of every namespace.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: guestcluster-namespace-hosts
  labels:
    app.kubernetes.io/part-of: guestcluster
spec:
  failurePolicy: Ignore
  paramKind: {apiVersion: guestcluster.opdev.io/v1alpha1, kind: Host}
  matchConstraints:
    resourceRules:
    - apiGroups: [""]
      apiVersions: [v1]
      operations: [DELETE]
      resources: [namespaces]
  matchConditions:
  - name: not-confirmed
    expression: oldObject.metadata.?annotations[?'guestcluster.opdev.io/confirm-deletion'].orValue('') != 'true'
  - name: not-terminating
    expression: "!has(oldObject.metadata.deletionTimestamp)"
  validations:
  - expression: "!has(params.spec.claim)"
    reason: Forbidden
    messageExpression: >-
      'Kubernetes would keep running on Host ' + params.metadata.name + ' of this namespace. ' +
      'First release the leases, delete the pools and Cluster API Clusters, and wait until the hosts are reset. ' +
      'For a Quarantined Host, run kubectl guestcluster recover. ' +
      'To delete the namespace anyway, annotate it with guestcluster.opdev.io/confirm-deletion=true'
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: guestcluster-namespace-hosts
  labels:
    app.kubernetes.io/part-of: guestcluster
spec:
  policyName: guestcluster-namespace-hosts
  validationActions: [Deny]
  paramRef: {selector: {}, parameterNotFoundAction: Allow}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: guestcluster-namespace-instances
  labels:
    app.kubernetes.io/part-of: guestcluster
spec:
  failurePolicy: Ignore
  paramKind: {apiVersion: guestcluster.opdev.io/v1alpha1, kind: ClusterInstance}
  matchConstraints:
    resourceRules:
    - apiGroups: [""]
      apiVersions: [v1]
      operations: [DELETE]
      resources: [namespaces]
  matchConditions:
  - name: not-confirmed
    expression: oldObject.metadata.?annotations[?'guestcluster.opdev.io/confirm-deletion'].orValue('') != 'true'
  - name: not-terminating
    expression: "!has(oldObject.metadata.deletionTimestamp)"
  validations:
  - expression: >-
      (!params.?spec.?provisioning.?deprovisionPipeline.hasValue() && !params.?status.?deprovision.hasValue()) ||
      params.?status.?conditions.orValue([]).exists(c,
        c.type == 'Deprovisioned' && c.reason in ['Deprovisioned', 'DeprovisionAbandoned'])
    reason: Forbidden
    messageExpression: >-
      'the external cluster of instance ' + params.metadata.name + ' would keep running. ' +
      'First release the leases, delete the pools and any other instances, and wait until the instances are gone. ' +
      'To delete the namespace anyway, annotate it with guestcluster.opdev.io/confirm-deletion=true'
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: guestcluster-namespace-instances
  labels:
    app.kubernetes.io/part-of: guestcluster
spec:
  policyName: guestcluster-namespace-instances
  validationActions: [Deny]
  paramRef: {selector: {}, parameterNotFoundAction: Allow}
---
# A pool's deprovision Pipeline also applies to instances that are older than that field, and so do not name it.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: guestcluster-namespace-pools
  labels:
    app.kubernetes.io/part-of: guestcluster
spec:
  failurePolicy: Ignore
  paramKind: {apiVersion: guestcluster.opdev.io/v1alpha1, kind: ClusterPool}
  matchConstraints:
    resourceRules:
    - apiGroups: [""]
      apiVersions: [v1]
      operations: [DELETE]
      resources: [namespaces]
  matchConditions:
  - name: not-confirmed
    expression: oldObject.metadata.?annotations[?'guestcluster.opdev.io/confirm-deletion'].orValue('') != 'true'
  - name: not-terminating
    expression: "!has(oldObject.metadata.deletionTimestamp)"
  validations:
  - expression: >-
      !params.?spec.?provisioning.?deprovisionPipeline.hasValue() || params.?status.?totalInstances.orValue(0) == 0
    reason: Forbidden
    messageExpression: >-
      'the external clusters of pool ' + params.metadata.name + ' would keep running. ' +
      'First release the leases, delete the pools, and wait until they are gone. ' +
      'To delete the namespace anyway, annotate it with guestcluster.opdev.io/confirm-deletion=true'
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: guestcluster-namespace-pools
  labels:
    app.kubernetes.io/part-of: guestcluster
spec:
  policyName: guestcluster-namespace-pools
  validationActions: [Deny]
  paramRef: {selector: {}, parameterNotFoundAction: Allow}
