package formcluster

import (
	"bytes"
	"context"
	"encoding/base64"
	"net/netip"
	"strings"
	"testing"

	"golang.org/x/net/dns/dnsmessage"

	"opdev.io/guestcluster/pkg/steps/internal/sshconn"
	"opdev.io/guestcluster/pkg/steps/step"
)

// shellFunc is a host that answers each command with a function.
type shellFunc func(context.Context, sshconn.Command) (string, error)

func (f shellFunc) Run(ctx context.Context, c sshconn.Command) (string, error)    { return f(ctx, c) }
func (f shellFunc) Change(ctx context.Context, c sshconn.Command) (string, error) { return f(ctx, c) }
func (f shellFunc) Unit(ctx context.Context, _ string, c sshconn.Command) (string, error) {
	return f(ctx, c)
}

// answer replies as a server that knows only the record, and only to a whole query.
func (r dnsRecord) answer(query []byte) []byte {
	var m dnsmessage.Message
	if m.Unpack(query) != nil || len(m.Questions) != 1 {
		return nil
	}
	header := dnsmessage.ResourceHeader{Name: m.Questions[0].Name, Class: dnsmessage.ClassINET}
	switch header.Name.String() + m.Questions[0].Type.String() {
	case r.name + "TypeA":
		m.Answers = []dnsmessage.Resource{{Header: header, Body: &dnsmessage.AResource{A: r.address.As4()}}}
	case "10.0.96.10.in-addr.arpa.TypePTR":
		m.Answers = []dnsmessage.Resource{{Header: header, Body: &dnsmessage.PTRResource{PTR: dnsmessage.MustNewName(r.name)}}}
	}
	reply, _ := m.Pack()
	return reply
}

func dnsService(domain string) dnsRecord {
	return dnsRecord{"kube-dns.kube-system.svc." + domain + ".", netip.MustParseAddr("10.96.0.10")}
}

func TestDNSReplyMustHaveTheAddress(t *testing.T) {
	for domain, other := range map[string]dnsRecord{
		"cluster.local":      {dnsService("cluster.local").name, netip.MustParseAddr("10.96.0.11")},
		"kubernetes.example": dnsService("cluster.local"),
	} {
		query, err := dnsService(domain).query()
		if err != nil {
			t.Fatal(err)
		}
		wantError(t, dnsService(domain).check(base64.StdEncoding.EncodeToString(other.answer(query))), step.ExitInfra, "does not have the address")
	}
	wantError(t, dnsService("cluster.local").check(""), step.ExitInfra, "no reply")
}

func FuzzQueryHasNoNewline(f *testing.F) {
	f.Add("cluster.local")
	f.Add("kubernetes.example")
	f.Add(strings.Repeat("a.", 120) + "a")
	f.Fuzz(func(t *testing.T, domain string) {
		if query, err := dnsService(domain).query(); err != nil || bytes.IndexByte(query, '\n') >= 0 {
			t.Errorf("%q: %v", query, err)
		}
	})
}
