package check

import (
	"fmt"
	"testing"
)

func TestTheStorageProfileOfHostedNodes(t *testing.T) {
	const (
		known   = "status: {claimPropertySets: [{accessModes: [ReadWriteMany], volumeMode: Block}]}"
		unknown = "status: {provisioner: example.com/nfs}"
		named   = "items: [{spec: {type: hcp, template: {storageClassName: rbd}}}]"
		refused = `fail +StorageProfile %s: .*claimPropertySets.*\n.*kubectl patch storageprofile %[1]s `
	)
	expectReports(t, map[string]reportCase{
		"the default class": {objects: objects{profilePath + "lvms": unknown}, want: fmt.Sprintf(refused, "lvms")},
		"the pool's class": {
			objects: objects{poolsPath: named, profilePath + "lvms": known, profilePath + "rbd": unknown},
			want:    fmt.Sprintf(refused, "rbd")},
		"a class that CDI knows": {objects: objects{profilePath + "lvms": known}, want: "pass +StorageProfile lvms"},
		"a missing profile":      {objects: objects{profilePath + "lvms": ""}, absent: "StorageProfile"},
		"a hidden profile":       {objects: objects{profilePath + "lvms": forbidden}, absent: "StorageProfile"},
		"crc names its own mode": {
			objects: objects{poolsPath: crcPool(""), profilePath + "lvms": unknown}, absent: "claimPropertySets"},
	})
}

func TestADefaultClassOnlyForVirtualization(t *testing.T) {
	const (
		path    = "/apis/storage.k8s.io/v1/storageclasses"
		classes = "items: [{metadata: {name: lvms, annotations: {storageclass.kubevirt.io/is-default-virt-class: 'true'}}}]"
	)
	expectReports(t, map[string]reportCase{
		"serves crc":           {objects: objects{path: classes, poolsPath: crcPool("")}, want: "pass +Default StorageClass"},
		"does not serve etcd":  {objects: objects{path: classes}, want: "fail +Default StorageClass"},
		"crc without any such": {objects: objects{path: "items: []", poolsPath: crcPool("")}, want: "fail +Default StorageClass"},
	})
}
