// Package passwordlog decides whether a password may be sent to a server. Each rejection counts towards
// a lockout, on the server or in a directory that many servers share, so all runs of an inventory keep one log.
package passwordlog

import (
	"cmp"
	"encoding/json"
	"net"
	"slices"
	"strconv"

	"opdev.io/guestcluster/internal/host/hostjob"
)

// Key holds a Log as JSON, in the Secret that a hostjob.Target names.
const Key = "log"

// Login is the use of a Secret's password on one server.
type Login struct {
	Secret string
	// Digest changes with the credentials in the Secret.
	Digest string
	// Server is an address with its port.
	Server  string
	Bastion bool
	// Known is true for a host that has let Guestcluster in before.
	Known bool
}

// Logins returns those of a target and its bastion, without digests.
func Logins(t hostjob.Target) []Login {
	address := func(s hostjob.Server) string {
		return net.JoinHostPort(s.Address, strconv.Itoa(int(cmp.Or(s.Port, 22))))
	}
	logins := []Login{{Secret: t.Credentials, Server: address(t.Server), Known: t.MachineID != ""}}
	if b := t.Bastion; b != nil {
		logins = append(logins, Login{Secret: b.Credentials, Server: address(*b), Bastion: true})
	}
	return logins
}

// Account is the key of a login's Record. A bastion that accepts a password says nothing about the hosts.
func (l Login) Account() string {
	if l.Bastion {
		return "bastion/" + l.Secret
	}
	return "hosts/" + l.Secret
}

// Outcome is a server's answer to a password.
type Outcome int

// Unanswered also stands for a password that was not sent after all.
const (
	Unanswered Outcome = iota
	Accepted
	Rejected
)

// Log has a Record for each account.
type Log map[string]Record

// Parse returns an empty log for text that is none, so that a damaged one is replaced.
func Parse(text []byte) Log {
	var log Log
	if json.Unmarshal(text, &log) != nil || log == nil {
		return Log{}
	}
	return log
}

// Encode is the reverse of Parse.
func (l Log) Encode() []byte {
	text, _ := json.Marshal(l) // strings and numbers always encode
	return text
}

// Of returns the record of a login's password. Changed credentials start a new one.
func (l Log) Of(login Login) Record {
	r, found := l[login.Account()]
	if r.Digest != login.Digest {
		return Record{Digest: login.Digest, Untested: found}
	}
	return r
}

// Record is what is known about one password.
type Record struct {
	Digest string `json:"digest"`
	// Untested is true while no server has accepted a password that replaced another.
	Untested bool `json:"untested,omitempty"`
	// Rejecting lists the servers whose last answer was a rejection.
	Rejecting []string `json:"rejecting,omitempty"`
	// Strikes lists the servers that failed a trial since the last acceptance.
	Strikes []string `json:"strikes,omitempty"`
	// Retries lists the servers on which an administrator wants another attempt.
	Retries []string `json:"retries,omitempty"`
	// Trial identifies the attempt whose outcome all others wait for.
	Trial string `json:"trial,omitempty"`
	// Passed counts the trials that succeeded.
	Passed int `json:"passed,omitempty"`
}

// Blocker returns the server whose rejection keeps the password from being sent, or "".
// A password that has worked gets a second opinion, so that one odd host does not stop all others.
func (r Record) Blocker(login Login) string {
	limit := 1
	if login.Known && !r.Untested {
		limit = 2
	}
	switch {
	case slices.Contains(r.Retries, login.Server):
		return ""
	case slices.Contains(r.Rejecting, login.Server):
		return login.Server
	case len(r.Strikes) >= limit:
		return r.Strikes[0]
	}
	return ""
}

// Retry allows one more attempt on a server that is blocked.
func (r *Record) Retry(login Login) {
	if r.Blocker(login) != "" {
		r.Retries = with(r.Retries, login.Server)
	}
}

// End records the outcome of an attempt. trial is empty for one that followed another's success.
func (r *Record) End(server, trial string, outcome Outcome) {
	if trial == r.Trial {
		r.Trial = ""
	}
	switch outcome {
	case Accepted:
		r.Untested, r.Strikes = false, nil
		r.Rejecting, r.Retries = without(r.Rejecting, server), without(r.Retries, server)
		if trial != "" {
			r.Passed++
		}
	case Rejected:
		r.Rejecting, r.Retries = with(r.Rejecting, server), without(r.Retries, server)
		if trial != "" {
			// A retry of many hosts thus costs one failure.
			r.Strikes, r.Retries = with(r.Strikes, server), nil
		}
	}
}

func with(servers []string, server string) []string {
	if slices.Contains(servers, server) {
		return servers
	}
	return append(slices.Clone(servers), server)
}

func without(servers []string, server string) []string {
	return slices.DeleteFunc(slices.Clone(servers), func(s string) bool { return s == server })
}
