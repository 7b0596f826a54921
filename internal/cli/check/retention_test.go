package check

import "testing"

func TestAClassThatRetainsDisks(t *testing.T) {
	const (
		classes = "/apis/storage.k8s.io/v1/storageclasses/"
		note    = "note +Reclaim policy of StorageClass lvms: .*Retain"
	)
	for name, tt := range map[string]struct{ spec, want, absent string }{
		"the default class of crc": {spec: "type: crc", want: note},
		"the default class of hcp": {spec: "type: hcp", want: note},
		"the pool's class":         {spec: "type: hcp, template: {storageClassName: lvms}", want: note},
		"a class that deletes":     {spec: "type: crc, template: {storageClassName: rbd}", absent: "note +Reclaim"},
		"a class that is missing":  {spec: "type: crc, template: {storageClassName: none}", absent: "Reclaim"},
		"a pool without disks":     {spec: "type: custom", absent: "Reclaim"},
	} {
		t.Run(name, func(t *testing.T) {
			expectReport(t, objects{
				poolsPath:        "items: [{spec: {" + tt.spec + "}}]",
				classes + "lvms": "reclaimPolicy: Retain",
				classes + "rbd":  "reclaimPolicy: Delete",
			}, tt.want, tt.absent)
		})
	}
}
