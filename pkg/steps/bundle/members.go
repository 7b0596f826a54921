package bundle

import (
	"bytes"
	"errors"
	"io"
	"time"

	"k8s.io/client-go/tools/clientcmd/api/v1"
	"k8s.io/client-go/util/cert"

	"opdev.io/guestcluster/internal/base/yamllimit"
	"opdev.io/guestcluster/pkg/steps/bundle/qcow2"
	"opdev.io/guestcluster/pkg/steps/step"
)

const (
	// maxSmall bounds the members that are kept in memory: all but disk and oc.
	maxSmall = 1 << 20
	// headLength tells a disk; a multiple of what files have as blocks.
	headLength = 64 << 10
)

// A raw disk has a partition table, whose header stands in the second sector.
const (
	partitions  = "EFI PART"
	partitionAt = 512
)

// Disk is what the head of a disk tells.
type Disk struct {
	// VirtualSize is the size that a guest sees.
	VirtualSize int64
	// QCOW2 is the header of the image; nil for a raw one.
	QCOW2 *qcow2.Header
}

// TakeDisk reads an archive's disk to its end, from the header on.
type TakeDisk func(disk Disk, image io.Reader) error

// Members is what an archive holds. Members that nobody asks for are skipped.
type Members struct {
	// Info is crc-bundle-info.json, checked.
	Info *Info
	// Disk is known once its head is seen.
	Disk Disk

	source *Source
	small  map[string][]byte
	disk   string
	size   int64
}

// Peek reads an archive until its description and the head of its disk are seen.
func Peek(archive *Archive, source *Source) (*Members, error) {
	m := &Members{source: source, small: map[string][]byte{}}
	for {
		err := m.next(archive, nil)
		if errors.Is(err, io.EOF) {
			return m, m.complete(false)
		}
		if err != nil {
			return nil, err
		}
		if m.Info != nil && m.disk != "" {
			return m, m.diskIsNamed()
		}
	}
}

// Unpack reads all of an archive: the disk goes to the caller, small members
// are kept, the rest is skipped.
func Unpack(archive *Archive, source *Source, disk TakeDisk) (*Members, error) {
	m := &Members{source: source, small: map[string][]byte{}}
	for {
		err := m.next(archive, disk)
		if errors.Is(err, io.EOF) {
			return m, m.complete(true)
		}
		if err != nil {
			return nil, err
		}
	}
}

// Key is the private key of user core at first boot.
func (m *Members) Key() []byte { return m.small[m.Info.Key] }

// CertificatesEnd is when the first certificate in the kubeconfig ends, RFC
// 3339; empty when none is readable: nobody but people needs it.
func (m *Members) CertificatesEnd() string {
	config, end := &v1.Config{}, time.Time{}
	if err := yamllimit.Unmarshal(m.small[m.Info.Kubeconfig], config); err != nil {
		return ""
	}
	var all [][]byte
	for i := range config.Clusters {
		all = append(all, config.Clusters[i].Cluster.CertificateAuthorityData)
	}
	for i := range config.AuthInfos {
		all = append(all, config.AuthInfos[i].AuthInfo.ClientCertificateData)
	}
	for _, raw := range all {
		certificates, err := cert.ParseCertsPEM(raw)
		if err != nil {
			continue
		}
		for _, c := range certificates {
			if end.IsZero() || c.NotAfter.Before(end) {
				end = c.NotAfter
			}
		}
	}
	if end.IsZero() {
		return ""
	}
	return end.UTC().Format(time.RFC3339)
}

// next takes one member. What is a disk is told by its first bytes, for its
// name stands in a member that may come later.
func (m *Members) next(archive *Archive, disk TakeDisk) error {
	name, length, err := archive.Next()
	if err != nil {
		return err
	}
	head := make([]byte, min(length, headLength))
	if _, err := io.ReadFull(archive, head); err != nil {
		return Damaged(err)
	}
	if bytes.HasPrefix(head, []byte(qcow2.Magic)) || (len(head) > partitionAt && bytes.HasPrefix(head[partitionAt:], []byte(partitions))) {
		return m.takeDisk(archive, disk, name, length, head)
	}
	if length > maxSmall {
		if name == InfoName {
			return step.UserError("%s is larger than %s", name, size(maxSmall))
		}
		return nil
	}
	rest, err := io.ReadAll(archive)
	if err != nil {
		return err
	}
	m.small[name] = append(head, rest...)
	if name == InfoName {
		m.Info, err = ParseInfo(m.small[name], m.source)
	}
	return err
}

func (m *Members) takeDisk(archive *Archive, take TakeDisk, name string, length int64, head []byte) error {
	if m.disk != "" {
		return step.UserError("the bundle has two disks: %s and %s", m.disk, name)
	}
	m.Disk.VirtualSize = length
	if bytes.HasPrefix(head, []byte(qcow2.Magic)) {
		header, err := qcow2.ParseHeader(head)
		if err != nil {
			return step.UserError("disk %s: %w", name, err)
		}
		m.Disk = Disk{VirtualSize: header.VirtualSize, QCOW2: &header}
	}
	m.disk, m.size = name, length
	if take == nil {
		return nil
	}
	return take(m.Disk, io.MultiReader(bytes.NewReader(head), archive))
}

// complete checks that nothing is missing; all wants key and kubeconfig too.
func (m *Members) complete(all bool) error {
	if m.Info == nil {
		return step.UserError("%s is not in the bundle", InfoName)
	}
	if err := m.diskIsNamed(); err != nil || !all {
		return err
	}
	for _, name := range []string{m.Info.Key, m.Info.Kubeconfig} {
		if len(m.small[name]) == 0 {
			return step.UserError("%s, which %s names, is not in the bundle or is empty or invalid", name, InfoName)
		}
	}
	return nil
}

func (m *Members) diskIsNamed() error {
	switch {
	case m.Info == nil:
		return nil
	case m.disk == "":
		return step.UserError("disk %s, which %s names, is not in the bundle, or neither a qcow2 image nor a raw one with partitions", m.Info.Disk, InfoName)
	case m.disk != m.Info.Disk:
		return step.UserError("the bundle's disk is %s, but %s names %s", m.disk, InfoName, m.Info.Disk)
	case m.size != m.Info.DiskSize:
		return step.UserError("unexpected disk image size: %s has %d bytes, not the %d that %s specifies", m.disk, m.size, m.Info.DiskSize, InfoName)
	}
	return nil
}
