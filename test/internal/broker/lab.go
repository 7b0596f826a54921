package broker

import (
	"crypto/ed25519"
	"crypto/sha256"
	"fmt"
	"strings"
	"testing"
	"time"

	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	"golang.org/x/crypto/ssh"
	"k8s.io/apimachinery/pkg/util/uuid"
	"k8s.io/utils/ptr"

	"opdev.io/guestcluster/internal/host/hostjob"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// Machine is the state of a simulated SSH host.
type Machine struct {
	// LeftEtcd is set if the last reset was told to remove the etcd member.
	LeftEtcd bool
	Info     v1alpha1.HostNodeInfo
	Key      string
	// Claim is the claim file.
	Claim *v1alpha1.HostClaim
	// Shared is set if several namespaces list the machine. A provisioning run may then meet another claim, and changes nothing.
	Shared bool
	// Problem is reported by every run.
	Problem *v1alpha1.HostProblem
	// Leftover has the differences from the baseline that a reset does not remove, separated by ", ".
	Leftover string
	// EndReset ends reset runs with this reason and without a report.
	EndReset pipelinev1.PipelineRunReason
	// Installs counts the claims. Resets counts the reset runs, whatever their result.
	Installs, Resets int
}

// Lab simulates SSH hosts as the steps see them. Every address has a healthy machine until a test changes it.
type Lab struct {
	mu       channelMutex
	machines map[string]*Machine
	breaches []string
}

// channelMutex may be held across a write. A wait for a sync.Mutex would stop a bubble's clock, and with it that write.
type channelMutex chan struct{}

func (m channelMutex) Lock()   { m <- struct{}{} }
func (m channelMutex) Unlock() { <-m }

// NewLab fails the test if a provisioning run reaches a machine that is not clean.
func NewLab(t testing.TB) *Lab {
	l := &Lab{mu: make(channelMutex, 1), machines: map[string]*Machine{}}
	t.Cleanup(func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		for _, breach := range l.breaches {
			t.Errorf("invariant broken: %s", breach)
		}
	})
	return l
}

// HostKey derives a host key in authorized_keys format, and its fingerprint.
func HostKey(seed string) (key, fingerprint string) {
	sum := sha256.Sum256([]byte(seed))
	public, _ := ssh.NewPublicKey(ed25519.NewKeyFromSeed(sum[:]).Public()) // accepts every Ed25519 key
	return strings.TrimSpace(string(ssh.MarshalAuthorizedKey(public))), ssh.FingerprintSHA256(public)
}

func newMachineID() string { return strings.ReplaceAll(string(uuid.NewUUID()), "-", "") }

func (l *Lab) at(address string) *Machine {
	if l.machines[address] == nil {
		n := len(l.machines) + 1
		key, _ := HostKey(address)
		l.machines[address] = &Machine{Key: key, Info: v1alpha1.HostNodeInfo{
			MachineID: newMachineID(), BootID: string(uuid.NewUUID()), Hostname: fmt.Sprint("machine-", n),
			Architecture: "amd64", CPUs: 4, MemoryMiB: 8192, InternalIP: fmt.Sprintf("198.51.%d.%d", 100+n/256, n%256),
		}}
	}
	return l.machines[address]
}

// Machine returns a copy of the machine at an address.
func (l *Lab) Machine(address string) (found Machine) {
	l.Change(address, func(m *Machine) { found = *m })
	return found
}

// Change edits the machine at an address.
func (l *Lab) Change(address string, change func(*Machine)) {
	l.mu.Lock()
	defer l.mu.Unlock()
	change(l.at(address))
}

// Alias gives a machine a second address.
func (l *Lab) Alias(alias, address string) {
	l.Change(address, func(m *Machine) { l.machines[alias] = m })
}

// connect reports what every step finds before it changes anything.
func (m *Machine) connect(id string, target hostjob.Target) hostjob.Report {
	report := hostjob.Report{ID: id, Problem: m.Problem}
	if target.HostKey != "" && target.HostKey != m.Key {
		report.Problem = &v1alpha1.HostProblem{Reason: v1alpha1.ReasonHostKeyChanged, Message: "the host key changed", PresentedKey: m.Key}
	}
	if report.Problem != nil {
		return report
	}
	report.HostKey, report.NodeInfo = m.Key, new(m.Info)
	if m.Claim != nil && !ptr.Equal(m.Claim, target.Claim) {
		report.Problem = &v1alpha1.HostProblem{Reason: v1alpha1.ReasonHostOccupied, Message: "the host has another claim file", Claim: m.Claim}
	}
	return report
}

func (m *Machine) check(id string, target hostjob.CheckTarget) hostjob.Report {
	if target.RegenerateMachineID && target.MachineID == m.Info.MachineID && m.connect(id, target.Target).Problem == nil {
		m.Info.MachineID = newMachineID()
	}
	return m.connect(id, target.Target)
}

func (m *Machine) reset(job hostjob.Reset, hasBaseline bool) hostjob.Report {
	report, differences := m.connect(job.ID, job.Host), strings.Split(m.Leftover, ", ")
	switch id := hostjob.DifferencesID(differences); {
	case report.Problem != nil:
	case job.Host.MachineID != m.Info.MachineID && job.Mode != v1alpha1.HostResetAcceptState:
		report.Problem = &v1alpha1.HostProblem{Reason: v1alpha1.ReasonMachineIDChanged, Message: "the machine-id is " + m.Info.MachineID}
	case m.Claim != nil && !job.MayClean(time.Now()):
		report.Problem = &v1alpha1.HostProblem{Reason: v1alpha1.ReasonResetFailed, Message: "the reset may not clean"}
	case m.Claim != nil && !hasBaseline && job.Mode == v1alpha1.HostResetNormal:
		report.Problem = &v1alpha1.HostProblem{Reason: v1alpha1.ReasonVerificationFailed, Message: "the baseline is missing"}
	case m.Leftover != "" && job.Mode != v1alpha1.HostResetAcceptState && job.AcceptedDifferences != id:
		report.Problem = &v1alpha1.HostProblem{Reason: v1alpha1.ReasonVerificationFailed, Message: "the host differs from its baseline: " + m.Leftover, DifferencesID: id}
		report.Differences = differences
	default:
		m.Claim, m.Leftover, m.LeftEtcd = nil, "", job.LeaveEtcd
	}
	return report
}

// install claims a machine. The caller holds the lock.
func (l *Lab) install(target hostjob.Target) {
	switch m := l.at(target.Address); {
	case target.Claim == nil || target.HostKey == "":
		l.breaches = append(l.breaches, "16, 20: "+target.Name+" is provisioned without a claim or a pinned key")
	case ptr.Equal(m.Claim, target.Claim): // a later attempt
	case m.Claim != nil && m.Shared:
	case m.Claim != nil || m.Leftover != "":
		l.breaches = append(l.breaches, "15: "+target.Name+" was allocated while dirty")
	default:
		m.Claim = target.Claim
		m.Installs++
	}
}
