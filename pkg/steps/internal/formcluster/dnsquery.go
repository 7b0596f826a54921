package formcluster

import (
	"bytes"
	"context"
	_ "embed"
	"encoding/base64"
	"errors"
	"fmt"
	"net/netip"
	"strconv"
	"strings"
	"time"

	"golang.org/x/net/dns/dnsmessage"

	"opdev.io/guestcluster/pkg/steps/internal/sshconn"
	"opdev.io/guestcluster/pkg/steps/step"
)

//go:embed scripts/dns.sh
var dnsScript string

var errNoReply = errors.New("no reply")

// dnsRecord is the name and the IPv4 address of a Service.
type dnsRecord struct {
	name    string
	address netip.Addr
}

// query returns a message without a newline, because a shell cannot send that byte within a datagram.
// It is the length of a label of ten characters, so such a name is looked up in reverse.
func (r dnsRecord) query() ([]byte, error) {
	if forward, err := packQuery(r.name, dnsmessage.TypeA); err == nil && !bytes.ContainsRune(forward, '\n') {
		return forward, nil
	}
	a := r.address.As4()
	return packQuery(fmt.Sprintf("%d.%d.%d.%d.in-addr.arpa.", a[3], a[2], a[1], a[0]), dnsmessage.TypePTR)
}

func packQuery(name string, kind dnsmessage.Type) ([]byte, error) {
	parsed, err := dnsmessage.NewName(name)
	if err != nil {
		return nil, err
	}
	return (&dnsmessage.Message{Questions: []dnsmessage.Question{{Name: parsed, Type: kind, Class: dnsmessage.ClassINET}}}).Pack()
}

// ask sends the query from a host for some seconds, and returns the first reply that arrives within wait, in base64.
func (r dnsRecord) ask(ctx context.Context, host Shell, server netip.AddrPort, wait time.Duration) (string, error) {
	query, err := r.query()
	if err != nil {
		return "", step.UserError("encode a query for %s: %w", r.name, err)
	}
	var escaped strings.Builder
	for _, b := range query {
		fmt.Fprintf(&escaped, `\x%02x`, b)
	}
	reply, err := host.Run(ctx, sshconn.Command{Name: "query cluster DNS", Script: dnsScript, Vars: map[string]string{
		"server": server.Addr().String(), "port": strconv.Itoa(int(server.Port())), "query": escaped.String(), "seconds": fmt.Sprint(wait.Seconds()),
	}})
	return reply, afterReconnect(ctx, err)
}

// check returns why a reply does not confirm the record.
func (r dnsRecord) check(encoded string) error {
	var reply dnsmessage.Message
	if packed, err := base64.StdEncoding.DecodeString(encoded); err != nil || reply.Unpack(packed) != nil {
		return errNoReply
	}
	for _, answer := range reply.Answers {
		switch body := answer.Body.(type) {
		case *dnsmessage.AResource:
			if netip.AddrFrom4(body.A) == r.address {
				return nil
			}
		case *dnsmessage.PTRResource:
			if strings.EqualFold(body.PTR.String(), r.name) {
				return nil
			}
		}
	}
	return fmt.Errorf("the reply (%s) does not have the address %s for %s", reply.RCode, r.address, r.name)
}
