//go:build linux

package daemon

import (
	"context"
	"net"
	"strings"
	"testing"

	"golang.org/x/net/dns/dnsmessage"
)

// addressOnly returns a resolver whose server has an address for every name, and answers other queries with a code.
func addressOnly(t *testing.T, others dnsmessage.RCode) *net.Resolver {
	server, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = server.Close() })
	go func() {
		for buffer := make([]byte, 1500); ; {
			var m dnsmessage.Message
			n, client, err := server.ReadFrom(buffer)
			if err != nil || m.Unpack(buffer[:n]) != nil {
				return
			}
			m.Response, m.RecursionAvailable, m.RCode = true, true, others
			if question := m.Questions[0]; question.Type == dnsmessage.TypeA {
				header := dnsmessage.ResourceHeader{Name: question.Name, Class: question.Class}
				m.Answers = []dnsmessage.Resource{{Header: header, Body: &dnsmessage.AResource{A: [4]byte{192, 0, 2, 1}}}}
				m.RCode = dnsmessage.RCodeSuccess
			}
			answer, _ := m.Pack()
			_, _ = server.WriteTo(answer, client)
		}
	}()
	return &net.Resolver{PreferGo: true, Dial: func(context.Context, string, string) (net.Conn, error) {
		return net.Dial("udp", server.LocalAddr().String())
	}}
}

func TestHostAsksForOtherTypesUnlessOneIsSelected(t *testing.T) {
	for name, tt := range map[string]struct {
		flags  string
		others dnsmessage.RCode
		want   int
	}{
		"other types have no records":  {"-R 3", dnsmessage.RCodeSuccess, 0},
		"other types are refused":      {"-R 3", dnsmessage.RCodeRefused, 1},
		"other types fail":             {"-R 3", dnsmessage.RCodeServerFailure, 1},
		"only an address is asked for": {"-R 3 -t A", dnsmessage.RCodeRefused, 0},
	} {
		got := lookUpWith(addressOnly(t, tt.others), strings.Fields(tt.flags+" foo.apps-crc.testing"))
		if got != tt.want {
			t.Errorf("%s: got exit code %d, want %d", name, got, tt.want)
		}
	}
}
