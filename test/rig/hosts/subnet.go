package hosts

import "fmt"

// AllSubnets contains each Subnet.
const AllSubnets = "10.88.0.0/16"

// Subnet is a bridge of the rig, with a /24 and a /64. The rig is the router between them.
type Subnet int

const (
	firstSubnet Subnet = iota
	secondSubnet
	// SecondCardSubnet has the default route of hosts with TwoCards.
	SecondCardSubnet
)

// Gateway is the rig's number in each Subnet.
const Gateway = 1

// Bridge is the name of the link in the rig.
func (s Subnet) Bridge() string { return fmt.Sprintf("hosts%d", s) }

// IPv4 returns the address of a host's number, or of Gateway.
func (s Subnet) IPv4(number int) string { return fmt.Sprintf("10.88.%d.%d", s, number) }

// IPv6 returns the address of a host's number, or of Gateway.
func (s Subnet) IPv6(number int) string {
	if s == firstSubnet {
		return fmt.Sprintf("%s%d", prefixIPv6, number)
	}
	return fmt.Sprintf("fd00:88:%d::%d", s, number)
}

// MAC returns the link address of a host's number, or of Gateway.
func (s Subnet) MAC(number int) string { return fmt.Sprintf("02:00:00:00:%02d:%02d", s, number) }

// Subnet is that of the card eth0.
func (h Host) Subnet() Subnet {
	if h.Variant.Has(SecondSubnet) {
		return secondSubnet
	}
	return firstSubnet
}

// Gateway is the router's IPv4 address on eth0.
func (h Host) Gateway() string { return h.Subnet().IPv4(Gateway) }

// SecondCardIPv4 is the address on nat0 of a host with TwoCards.
func (h Host) SecondCardIPv4() string { return SecondCardSubnet.IPv4(h.Number) }
