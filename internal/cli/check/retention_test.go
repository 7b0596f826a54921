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

func TestAClassThatKeepsDataThroughItsParameters(t *testing.T) {
	const (
		subdir = "provisioner: cluster.local/my-nfs-subdir-external-provisioner, parameters: "
		csi    = "provisioner: nfs.csi.k8s.io, parameters: "
	)
	for name, tt := range map[string]struct{ class, cause string }{
		"the chart's default":      {subdir + "{archiveOnDelete: 'true'}", "archiveOnDelete is true"},
		"a renamed provisioner":    {"provisioner: nfs, parameters: {archiveOnDelete: 'True'}", "archiveOnDelete is True"},
		"no parameter":             {subdir + "{}", "archives volumes by default"},
		"onDelete keeps first":     {subdir + "{archiveOnDelete: 'false', onDelete: retain}", "onDelete is retain"},
		"onDelete deletes first":   {subdir + "{archiveOnDelete: 'true', onDelete: delete}", ""},
		"no archive":               {subdir + "{archiveOnDelete: 'false'}", ""},
		"the CSI driver archives":  {csi + "{onDelete: archive}", "onDelete is archive"},
		"it ignores case":          {csi + "{ondelete: Retain}", "ondelete is Retain"},
		"the CSI driver's default": {csi + "{server: nfs.example.com}", ""},
	} {
		t.Run(name, func(t *testing.T) {
			want, absent := "note +Reclaim policy of StorageClass lvms: .*"+tt.cause+".*onDelete: delete", ""
			if tt.cause == "" {
				want, absent = "", "Reclaim"
			}
			expectReport(t, objects{
				poolsPath: crcPool(""),
				"/apis/storage.k8s.io/v1/storageclasses/lvms": "{reclaimPolicy: Delete, " + tt.class + "}",
			}, want, absent)
		})
	}
}
