package plan

import (
	"slices"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// hostSupply is a set of hosts from which requests are served. Requests with
// equal selectors share a candidate list, so a pool's requests scan the hosts once.
type hostSupply struct {
	hosts      []*v1alpha1.Host
	taken      []bool
	candidates map[string][]int
	zones      map[string][][]int
	// groups is what the admitted groups of leases still need. It may be nil.
	groups *hostShare
}

func newHostSupply(hosts []*v1alpha1.Host) *hostSupply {
	return &hostSupply{hosts: hosts, taken: make([]bool, len(hosts)), candidates: map[string][]int{}, zones: map[string][][]int{}}
}

// candidatesFor returns the indexes of matching hosts. Any but the first may be taken.
func (s *hostSupply) candidatesFor(need hostNeed) []int {
	key := need.key()
	list, known := s.candidates[key]
	if !known {
		for n, h := range s.hosts {
			if need.matches(h) {
				list = append(list, n)
			}
		}
	}
	list = s.skipTaken(list)
	s.candidates[key] = list
	return list
}

func (s *hostSupply) skipTaken(list []int) []int {
	for len(list) > 0 && s.taken[list[0]] {
		list = list[1:]
	}
	return list
}

// remaining returns the hosts that are not taken.
func (s *hostSupply) remaining() (hosts []*v1alpha1.Host) {
	for n, h := range s.hosts {
		if !s.taken[n] {
			hosts = append(hosts, h)
		}
	}
	return hosts
}

func (s *hostSupply) withhold(hosts []*v1alpha1.Host) {
	for _, h := range hosts {
		s.taken[slices.Index(s.hosts, h)] = true
	}
}

// take removes and returns distinct hosts for all needs, or nil if no such set exists.
func (s *hostSupply) take(needs []hostNeed) []HostReservation {
	m := hostMatching{supply: s, needs: needs, chosen: make([][]int, len(needs))}
	var spread hostNeed
	var zones [][]int
	for _, need := range needs {
		m.untried = append(m.untried, s.candidatesFor(need))
		if need.spread {
			spread, zones = need, s.zonesFor(need)
		}
	}
	complete := true
	for n, need := range needs {
		for complete && !need.spread && len(m.chosen[n]) < need.count {
			complete = m.augment(n, make([]bool, len(needs)))
		}
	}
	complete = complete && m.spread(spread, zones)
	var found []HostReservation
	for n, chosen := range m.chosen {
		for _, host := range chosen {
			if s.taken[host] = complete; complete {
				found = append(found, HostReservation{Host: s.hosts[host], Role: m.needs[n].role})
			}
		}
	}
	return found
}

// hostMatching is a bipartite matching between needs and hosts.
type hostMatching struct {
	supply          *hostSupply
	needs           []hostNeed
	untried, chosen [][]int
}

// augment finds one more host for a need: a free one, or one that another need can replace.
func (m *hostMatching) augment(need int, visited []bool) bool {
	visited[need] = true
	for len(m.untried[need]) > 0 {
		host := m.untried[need][0]
		m.untried[need] = m.untried[need][1:]
		if !m.supply.taken[host] {
			m.supply.taken[host] = true
			m.chosen[need] = append(m.chosen[need], host)
			return true
		}
	}
	for other := range m.needs {
		for at, host := range m.chosen[other] {
			if !visited[other] && m.needs[need].matches(m.supply.hosts[host]) && m.augment(other, visited) {
				m.chosen[other] = append(m.chosen[other][:at], m.chosen[other][at+1:]...)
				m.chosen[need] = append(m.chosen[need], host)
				return true
			}
		}
	}
	return false
}
