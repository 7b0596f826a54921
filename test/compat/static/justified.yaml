# Reported changes that break no user of the newest release, by check. Each entry
# has the change as the test prints it, and the reason why it is compatible.
go:
  - change: "opdev.io/guestcluster/pkg/client/informers/externalversions/internalinterfaces: SharedInformerFactory.InformerName: added"
    reason: &factory The generator of client-go 0.36 adds this method. Programs get the factory from its constructor, and do not implement it.
  - change: "opdev.io/guestcluster/pkg/client/informers/externalversions: ./internalinterfaces.SharedInformerFactory.InformerName: added"
    reason: *factory
  - change: "opdev.io/guestcluster/pkg/client/informers/externalversions: SharedInformerFactory.StartWithContext: added"
    reason: *factory
  - change: "opdev.io/guestcluster/pkg/client/informers/externalversions: SharedInformerFactory.WaitForCacheSyncWithContext: added"
    reason: *factory
