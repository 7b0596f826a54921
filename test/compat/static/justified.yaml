# Reported changes that break no user of the release, by check. Each entry has
# the change as the test prints it, and the reason why it is compatible.
crds:
  - change: "CRCBundle v1alpha1: .spec.version: CEL rule added: self.matches('^[0-9]+[.][0-9]+[.][0-9]+([-.+][0-9a-z.-]+)?$')"
    reason: It replaces the release's equal pattern, so that the error says what to write.
  - change: "ClusterInstance v1alpha1: .spec.template.crcVersion: CEL rule added: self.matches('^[0-9]+[.][0-9]+[.][0-9]+([-.+][0-9A-Za-z.-]+)?$')"
    reason: It replaces the release's equal pattern, so that the error says what to write.
  - change: "ClusterPool v1alpha1: .spec.template.crcVersion: CEL rule added: self.matches('^[0-9]+[.][0-9]+[.][0-9]+([-.+][0-9A-Za-z.-]+)?$')"
    reason: It replaces the release's equal pattern, so that the error says what to write.
  - change: "ClusterInstance v1alpha1: .spec: CEL rule added: (self.type == 'host') == has(self.template.host)"
    reason: The release has neither type host nor template.host, so both sides are false. The template itself is required.
  - change: "ClusterInstance v1alpha1: .spec: CEL rule added: self.type != 'host' || !(has(self.template.releaseImage) || has(self.template.memory) || has(self.template.cores) || has(self.template.rootVolumeSize) || has(self.template.storageClassName) || has(self.template.vmNodeSelector) || has(self.template.pullSecretRef))"
    reason: It restricts only type host, which the release rejects.
  - change: "ClusterPool v1alpha1: .spec: CEL rule added: (self.type == 'host') == has(self.template.host)"
    reason: The release has neither type host nor template.host, so both sides are false. The template itself is required.
  - change: "ClusterPool v1alpha1: .spec: CEL rule added: self.type != 'host' || !(has(self.template.releaseImage) || has(self.template.memory) || has(self.template.cores) || has(self.template.rootVolumeSize) || has(self.template.storageClassName) || has(self.template.vmNodeSelector) || has(self.template.pullSecretRef))"
    reason: It restricts only type host, which the release rejects.
