# Reported changes that break no user of the newest release, by check. Each entry
# has the change as the test prints it, and the reason why it is compatible.
crds:
  - change: 'SSHMachine v1alpha1: .spec.hostSelector: schema changed from {"type":"object"} to {"type":"object","nullable":true}'
    reason: &null-selector Every value that was valid stays valid. A null was dropped or refused, and selects all hosts as no value does.
  - change: 'SSHMachineTemplate v1alpha1: .spec.template.spec.hostSelector: schema changed from {"type":"object"} to {"type":"object","nullable":true}'
    reason: *null-selector
