# Reported changes that break no user of a release, by check. Each entry has
# the change as the test prints it, and the reason why it is compatible.
# Under exports, the reason says why the name cannot be private or internal.
# A reason speaks only of the releases from before the change.
crds:
  - change: "ClusterLease v1alpha1: .spec: CEL rule added: !has(self.groupSize) || !has(self.poolSelector)"
    reason: It holds for every object without groupSize, which no release has.
  - change: "ClusterLease v1alpha1: .spec: CEL rule added: has(self.groupSize) == has(oldSelf.groupSize) && (!has(self.groupSize) || self.groupSize == oldSelf.groupSize)"
    reason: It holds for every object without groupSize, which no release has.
  - change: "ClusterInstance v1alpha1: .spec: CEL rule added: self.type == 'hcp' || !has(self.template.hcp)"
    reason: It holds for every object without template.hcp, which no release has.
  - change: "ClusterInstance v1alpha1: .spec: CEL rule added: self.type == 'crc' || !has(self.provisioning) || !has(self.provisioning.schedulingTimeout)"
    reason: It holds for every object without schedulingTimeout, which no release has.
  - change: "ClusterPool v1alpha1: .spec: CEL rule added: self.type == 'hcp' || !has(self.template.hcp)"
    reason: It holds for every object without template.hcp, which no release has.
  - change: "ClusterPool v1alpha1: .spec: CEL rule added: self.type == 'crc' || !has(self.provisioning) || !has(self.provisioning.schedulingTimeout)"
    reason: It holds for every object without schedulingTimeout, which no release has.
  - change: 'CRCBundle v1alpha1: .spec.version: schema changed from {"type":"string","pattern":"^[0-9]+\\.[0-9]+\\.[0-9]+([-.+][0-9a-z.-]+)?$"} to {"type":"string"}'
    reason: A CEL rule has the same pattern.
  - change: 'ClusterInstance v1alpha1: .spec.template.crcVersion: schema changed from {"type":"string","pattern":"^[0-9]+\\.[0-9]+\\.[0-9]+([-.+][0-9A-Za-z.-]+)?$"} to {"type":"string"}'
    reason: A CEL rule has the same pattern.
  - change: 'ClusterPool v1alpha1: .spec.template.crcVersion: schema changed from {"type":"string","pattern":"^[0-9]+\\.[0-9]+\\.[0-9]+([-.+][0-9A-Za-z.-]+)?$"} to {"type":"string"}'
    reason: A CEL rule has the same pattern.
  - change: "ClusterInstance v1alpha1: .spec: CEL rule removed: has(self.poolRef) == has(self.slot)"
    reason: Its replacement accepts the same objects, and also a poolRef with neither uid nor slot.
  - change: "ClusterInstance v1alpha1: .spec: CEL rule added: (has(self.poolRef) && has(self.poolRef.uid)) == has(self.slot)"
    reason: The release requires poolRef.uid, so for its objects this is the rule that it replaces.
  - change: "ClusterInstance v1alpha1: .spec: CEL rule added: self.type == 'crc' || !(has(self.template.crcPreset) || has(self.template.vmCPURequest))"
    reason: It holds for every object without crcPreset and vmCPURequest, which no release has.
  - change: "ClusterInstance v1alpha1: .spec: CEL rule added: !has(self.template.crcPreset) || self.template.crcPreset != 'okd' || !has(self.template.crcArch) || self.template.crcArch == 'amd64'"
    reason: It holds for every object without crcPreset, which no release has.
  - change: "ClusterPool v1alpha1: .spec: CEL rule added: self.type == 'crc' || !(has(self.template.crcPreset) || has(self.template.vmCPURequest))"
    reason: It holds for every object without crcPreset and vmCPURequest, which no release has.
  - change: "ClusterPool v1alpha1: .spec: CEL rule added: !has(self.template.crcPreset) || self.template.crcPreset != 'okd' || !has(self.template.crcArch) || self.template.crcArch == 'amd64'"
    reason: It holds for every object without crcPreset, which no release has.
  - change: "CRCBundle v1alpha1: .: CEL rule removed: self.metadata.name == 'crc-' + self.spec.version + '-' + self.spec.arch"
    reason: Its replacement is the same rule for every object without preset.
  - change: "CRCBundle v1alpha1: .: CEL rule added: self.metadata.name == (has(self.spec.preset) && self.spec.preset == 'okd' ? 'crc-okd-' : 'crc-') + self.spec.version + '-' + self.spec.arch"
    reason: It is the released rule for every object without preset, which no release has.
  - change: "CRCBundle v1alpha1: .spec: CEL rule added: !has(self.preset) || self.preset != 'okd' || self.arch == 'amd64'"
    reason: It holds for every object without preset, which no release has.
  - change: "ClusterPool v1alpha1: .spec: CEL rule added: !has(self.schedules) || self.schedules.all(s, (!has(s.minSize) || s.minSize <= self.maxSize) && (!has(s.warmSpares) || s.warmSpares <= self.maxSize))"
    reason: It holds for every object without schedules, which no release has.
  - change: "ClusterLease v1alpha1: .: CEL rule added: !has(oldSelf.status) || !has(oldSelf.status.endedTime) || ((!has(oldSelf.spec.ttl) || (has(self.spec.ttl) && (!self.spec.ttl.matches('^([0-9]+([.][0-9]+)?(ns|us|µs|ms|s|m|h))+$') || duration(self.spec.ttl) >= duration(oldSelf.spec.ttl)))) && (!has(oldSelf.spec.release) || !oldSelf.spec.release || (has(self.spec.release) && self.spec.release)))"
    reason: It only adds a message to updates that the released rules for ttl and release refuse.
  - change: "CRCBundle v1alpha1: .spec.version: CEL rule added: self.matches('^[0-9]+[.][0-9]+[.][0-9]+([-.+][0-9a-z.-]+)?$')"
    reason: It replaces the release's equal pattern, so that the error says what to write.
  - change: "ClusterInstance v1alpha1: .spec.template.crcVersion: CEL rule added: self.matches('^[0-9]+[.][0-9]+[.][0-9]+([-.+][0-9A-Za-z.-]+)?$')"
    reason: It replaces the release's equal pattern, so that the error says what to write.
  - change: "ClusterPool v1alpha1: .spec.template.crcVersion: CEL rule added: self.matches('^[0-9]+[.][0-9]+[.][0-9]+([-.+][0-9A-Za-z.-]+)?$')"
    reason: It replaces the release's equal pattern, so that the error says what to write.
  - change: "ClusterInstance v1alpha1: .spec: CEL rule added: (self.type == 'host') == has(self.template.host)"
    reason: The release has neither type host nor template.host, so both sides are false. The template itself is required.
  - change: "ClusterInstance v1alpha1: .spec: CEL rule removed: self.type != 'host' || !(has(self.template.releaseImage) || has(self.template.memory) || has(self.template.cores) || has(self.template.rootVolumeSize) || has(self.template.storageClassName) || has(self.template.vmNodeSelector) || has(self.template.pullSecretRef))"
    reason: Its replacement accepts the same objects, and also those of type host with pullSecretRef.
  - change: "ClusterInstance v1alpha1: .spec: CEL rule added: self.type != 'host' || !(has(self.template.releaseImage) || has(self.template.memory) || has(self.template.cores) || has(self.template.rootVolumeSize) || has(self.template.storageClassName) || has(self.template.vmNodeSelector))"
    reason: It restricts only type host, which the first release rejects. The later ones have this rule with one more field.
  - change: "ClusterPool v1alpha1: .spec: CEL rule added: (self.type == 'host') == has(self.template.host)"
    reason: The release has neither type host nor template.host, so both sides are false. The template itself is required.
  - change: "ClusterPool v1alpha1: .spec: CEL rule removed: self.type != 'host' || !(has(self.template.releaseImage) || has(self.template.memory) || has(self.template.cores) || has(self.template.rootVolumeSize) || has(self.template.storageClassName) || has(self.template.vmNodeSelector) || has(self.template.pullSecretRef))"
    reason: Its replacement accepts the same objects, and also those of type host with pullSecretRef.
  - change: "ClusterPool v1alpha1: .spec: CEL rule added: self.type != 'host' || !(has(self.template.releaseImage) || has(self.template.memory) || has(self.template.cores) || has(self.template.rootVolumeSize) || has(self.template.storageClassName) || has(self.template.vmNodeSelector))"
    reason: It restricts only type host, which the first release rejects. The later ones have this rule with one more field.
  - change: "ClusterInstance v1alpha1: .spec: CEL rule added: (self.type == 'pod') == has(self.template.pod)"
    reason: No release has type pod or template.pod, so both sides are false.
  - change: "ClusterInstance v1alpha1: .spec: CEL rule added: self.type != 'pod' || !(has(self.template.releaseImage) || has(self.template.rootVolumeSize) || has(self.template.storageClassName))"
    reason: It restricts only type pod, which the releases reject.
  - change: "ClusterPool v1alpha1: .spec: CEL rule added: (self.type == 'pod') == has(self.template.pod)"
    reason: No release has type pod or template.pod, so both sides are false.
  - change: "ClusterPool v1alpha1: .spec: CEL rule added: self.type != 'pod' || !(has(self.template.releaseImage) || has(self.template.rootVolumeSize) || has(self.template.storageClassName))"
    reason: It restricts only type pod, which the releases reject.
  - change: "ClusterInstance v1alpha1: .spec: CEL rule added: self.type != 'hcp' || !has(self.template.exposure) || self.template.exposure.type == 'Route'"
    reason: It holds for every object without exposure, which the release does not have.
  - change: "ClusterInstance v1alpha1: .spec: CEL rule added: self.type == 'crc' || !has(self.template.appsRoutes)"
    reason: It holds for every object without appsRoutes, which the release does not have.
  - change: "ClusterInstance v1alpha1: .spec: CEL rule added: self.type == 'custom' || !has(self.provisioning) || !has(self.provisioning.deprovisionPipeline)"
    reason: It holds for every object without deprovisionPipeline, which the release does not have.
  - change: "ClusterInstance v1alpha1: .spec: CEL rule added: self.type == 'custom' || !has(self.template.exposure) || self.template.exposure.type != 'External'"
    reason: It holds for every object without exposure, which the release does not have.
  - change: "ClusterLease v1alpha1: .spec: CEL rule added: !has(oldSelf.holdOnFailure) || (has(self.holdOnFailure) && (!self.holdOnFailure.matches('^([0-9]+([.][0-9]+)?(ns|us|µs|ms|s|m|h))+$') || duration(self.holdOnFailure) >= duration(oldSelf.holdOnFailure)))"
    reason: It holds for every object without holdOnFailure, which the release does not have.
  - change: "ClusterLease v1alpha1: .spec: CEL rule added: !has(oldSelf.holderFailed) || !oldSelf.holderFailed || (has(self.holderFailed) && self.holderFailed)"
    reason: It holds for every object without holderFailed, which the release does not have.
  - change: "ClusterLease v1alpha1: .spec: CEL rule added: has(self.heartbeatTimeout) == has(oldSelf.heartbeatTimeout) && (!has(self.heartbeatTimeout) || self.heartbeatTimeout == oldSelf.heartbeatTimeout)"
    reason: It holds for every object without heartbeatTimeout, which the release does not have.
  - change: "ClusterPool v1alpha1: .spec: CEL rule added: self.type != 'hcp' || !has(self.template.exposure) || self.template.exposure.type == 'Route'"
    reason: It holds for every object without exposure, which the release does not have.
  - change: "ClusterPool v1alpha1: .spec: CEL rule added: self.type == 'crc' || !has(self.template.appsRoutes)"
    reason: It holds for every object without appsRoutes, which the release does not have.
  - change: "ClusterPool v1alpha1: .spec: CEL rule added: self.type == 'custom' || !has(self.provisioning) || !has(self.provisioning.deprovisionPipeline)"
    reason: It holds for every object without deprovisionPipeline, which the release does not have.
  - change: "ClusterPool v1alpha1: .spec: CEL rule added: self.type == 'custom' || !has(self.template.exposure) || self.template.exposure.type != 'External'"
    reason: It holds for every object without exposure, which the release does not have.
  - change: "SSHCluster v1alpha1: .: CEL rule added: !has(oldSelf.status) || !has(oldSelf.status.exposure) || (has(oldSelf.spec.exposure) ? has(self.spec.exposure) && self.spec.exposure == oldSelf.spec.exposure : !has(self.spec.exposure) || (self.spec.exposure.type == oldSelf.status.exposure && !has(self.spec.exposure.address)))"
    reason: It holds for every object without status.exposure, and for every update that does not set spec.exposure. No release has either field.
  - change: "ClusterLease v1alpha1: .spec: CEL rule removed: self.poolRef == oldSelf.poolRef"
    reason: Its replacement is the same for a lease that has poolRef, which the release requires.
  - change: "ClusterLease v1alpha1: .spec: CEL rule added: !has(oldSelf.poolRef) || (has(self.poolRef) && self.poolRef == oldSelf.poolRef)"
    reason: The release requires poolRef, so for its objects this is the rule that it replaces.
  - change: "ClusterLease v1alpha1: .spec: CEL rule added: has(self.poolRef) != has(self.poolSelector)"
    reason: The release requires poolRef and has no poolSelector.
  - change: "ClusterLease v1alpha1: .spec: CEL rule added: !has(oldSelf.poolSelector) || (has(self.poolSelector) && self.poolSelector == oldSelf.poolSelector)"
    reason: It holds for every object without poolSelector, which the release does not have.
  - change: "ClusterLease v1alpha1: .status: CEL rule added: !has(oldSelf.poolRef) || !has(oldSelf.instanceRef) || !has(self.instanceRef) || (has(self.poolRef) && self.poolRef == oldSelf.poolRef)"
    reason: It holds for every object without status.poolRef, which the release does not have.
  - change: "ClusterInstance v1alpha1: .spec: CEL rule added: has(self.slot) || !has(self.provisioning) || !has(self.provisioning.keepFailed)"
    reason: It holds for every object without keepFailed, which no release has.
  - change: "ClusterInstance v1alpha1: .spec: CEL rule added: self.type == 'crc' || !has(self.template.crc)"
    reason: It holds for every object without template.crc, which no release has.
  - change: "ClusterPool v1alpha1: .spec: CEL rule added: self.type != 'custom' || !has(self.provisioning) || !has(self.provisioning.keepFailed)"
    reason: It holds for every object without keepFailed, which no release has.
  - change: "ClusterPool v1alpha1: .spec: CEL rule added: self.type == 'crc' || !has(self.template.crc)"
    reason: It holds for every object without template.crc, which no release has.
go:
  - change: "opdev.io/guestcluster/pkg/reconciler/clocks: Server: changed from Server to opdev.io/guestcluster/internal/base/serverclock.Server"
    reason: The name is an alias of the moved type, which has the same exported fields and methods.
  - change: "opdev.io/guestcluster/pkg/steps/bundle/bundletest: Dir: value changed from \"/pub/openshift-v4/clients/crc/bundles/openshift/4.19.3/\" to \"/pub/cgw/crc/bundles/openshift/4.22.7/\""
    reason: It describes the bundle that this test package serves, which must be one that the steps accept, at the real path.
  - change: "opdev.io/guestcluster/pkg/steps/bundle/bundletest: FileName: value changed from \"crc_libvirt_4.19.3_amd64.crcbundle\" to \"crc_libvirt_4.22.7_amd64.crcbundle\""
    reason: It describes the bundle that this test package serves, which must be one that the steps accept, at the real path.
  - change: "opdev.io/guestcluster/pkg/steps/bundle/bundletest: Top: value changed from \"crc_libvirt_4.19.3_amd64\" to \"crc_libvirt_4.22.7_amd64\""
    reason: It describes the bundle that this test package serves, which must be one that the steps accept, at the real path.
  - change: "opdev.io/guestcluster/pkg/steps/bundle/bundletest: Version: value changed from \"4.19.3\" to \"4.22.7\""
    reason: It describes the bundle that this test package serves, which must be one that the steps accept, at the real path.
  - change: "opdev.io/guestcluster/pkg/plan: HostEndpointFacts.Progress: changed from opdev.io/guestcluster/internal/hostjob.Progress to opdev.io/guestcluster/internal/host/hostjob.Progress"
    reason: The type moved unchanged between internal packages, which other modules cannot name.
  - change: "opdev.io/guestcluster/pkg/plan: HostFacts.CheckTarget: changed from func() opdev.io/guestcluster/internal/hostjob.CheckTarget to func() opdev.io/guestcluster/internal/host/hostjob.CheckTarget"
    reason: The type moved unchanged between internal packages, which other modules cannot name.
  - change: "opdev.io/guestcluster/pkg/plan: HostFacts.EndReset: changed from func(*opdev.io/guestcluster/internal/hostjob.Report, string, bool, time.Time) *opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1.Host to func(*opdev.io/guestcluster/internal/host/hostjob.Report, string, bool, time.Time) *opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1.Host"
    reason: The type moved unchanged between internal packages, which other modules cannot name.
  - change: "opdev.io/guestcluster/pkg/plan: HostFacts.Record: changed from func(opdev.io/guestcluster/internal/hostjob.Report, time.Time) *opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1.Host to func(opdev.io/guestcluster/internal/host/hostjob.Report, time.Time) *opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1.Host"
    reason: The type moved unchanged between internal packages, which other modules cannot name.
  - change: "opdev.io/guestcluster/pkg/plan: MachineFacts.Cluster: changed from *opdev.io/guestcluster/internal/clusterapi.Cluster to *opdev.io/guestcluster/internal/base/clusterapi.Cluster"
    reason: The type moved unchanged between internal packages, which other modules cannot name.
  - change: "opdev.io/guestcluster/pkg/plan: MachineFacts.Owner: changed from *opdev.io/guestcluster/internal/clusterapi.Machine to *opdev.io/guestcluster/internal/base/clusterapi.Machine"
    reason: The type moved unchanged between internal packages, which other modules cannot name.
  - change: "opdev.io/guestcluster/pkg/plan: MachineFacts.Predecessor: changed from func([]*opdev.io/guestcluster/internal/clusterapi.Machine) string to func([]*opdev.io/guestcluster/internal/base/clusterapi.Machine) string"
    reason: The type moved unchanged between internal packages, which other modules cannot name.
  - change: "opdev.io/guestcluster/pkg/runs: PullAdvice: value changed from \"check its registry and login (docs/install.md#use-a-registry-that-ne... to \"check its registry and login (docs/install/registry.md#use-a-registr..."
    reason: It is part of a message, and names a page that has moved.
steps:
  - change: "acquire: --acquire-timeout: type changed from duration to value"
    reason: It accepts every Go duration, and also days.
  - change: "acquire: --priority: type changed from int to value"
    reason: It accepts every integer, and also an empty value.
json:
  - change: "lease: .spec.poolRef: now omitted when empty"
    reason: It is empty only in a lease with a poolSelector, which no release can create.
