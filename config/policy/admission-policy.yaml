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
