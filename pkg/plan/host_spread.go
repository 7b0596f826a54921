package plan

import (
	"cmp"
	"slices"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// hostZone is empty for hosts without a zone label, which count as one zone.
func hostZone(h *v1alpha1.Host) string {
	return cmp.Or(h.Labels["topology.kubernetes.io/zone"], h.Labels["zone"])
}

// zonesFor groups the candidates of a need by zone, in the order of each zone's first free host.
func (s *hostSupply) zonesFor(need hostNeed) [][]int {
	key := need.key()
	zones, known := s.zones[key]
	if !known {
		byName := map[string][]int{}
		for _, host := range s.candidatesFor(need) {
			name := hostZone(s.hosts[host])
			byName[name] = append(byName[name], host)
		}
		for _, zone := range byName {
			zones = append(zones, zone)
		}
	}
	for n := range zones {
		zones[n] = s.skipTaken(zones[n])
	}
	zones = slices.DeleteFunc(zones, func(zone []int) bool { return len(zone) == 0 })
	slices.SortFunc(zones, func(a, b []int) int { return a[0] - b[0] })
	s.zones[key] = zones
	return zones
}

// spread meets a need after all others, adding each host to the emptiest zone that
// can still get one. Other roles yield a host if they can replace it, so the result
// is as even as any complete set, and spreading never prevents an allocation.
func (m *hostMatching) spread(need hostNeed, zones [][]int) bool {
	var open []int
	m.needs = slices.Clip(m.needs)
	for _, zone := range zones {
		need.zone = new(hostZone(m.supply.hosts[zone[0]]))
		open = append(open, len(m.needs))
		m.needs, m.untried, m.chosen = append(m.needs, need), append(m.untried, zone), append(m.chosen, nil)
	}
	size := func(n int) int { return need.reservedByZone[*m.needs[n].zone] + len(m.chosen[n]) }
	for need.count > 0 && len(open) > 0 {
		emptiest := slices.MinFunc(open, func(a, b int) int { return size(a) - size(b) })
		if m.augment(emptiest, make([]bool, len(m.needs))) {
			need.count--
		} else {
			open = slices.DeleteFunc(open, func(n int) bool { return n == emptiest })
		}
	}
	return need.count == 0
}
