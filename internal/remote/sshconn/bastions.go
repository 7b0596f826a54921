package sshconn

import (
	"errors"
	"sync"

	"golang.org/x/crypto/ssh"

	"opdev.io/guestcluster/internal/host/hostjob"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// Bastions lets clients share the outcome of the first login to each bastion.
// A failed login per host would lock the account or block the source address.
// The zero value is ready for use.
type Bastions struct {
	mu     sync.Mutex
	logins map[hostjob.Server]*firstLogin
}

func (b *Bastions) firstLogin(bastion hostjob.Server) *firstLogin {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.logins == nil {
		b.logins = map[hostjob.Server]*firstLogin{}
	}
	if b.logins[bastion] == nil {
		b.logins[bastion] = &firstLogin{}
	}
	return b.logins[bastion]
}

type firstLogin struct {
	once    sync.Once
	refusal error
}

// guard holds back logins until the first has ended, and skips them if it was refused.
func (f *firstLogin) guard(login func() (*ssh.Client, error)) (client *ssh.Client, err error) {
	f.once.Do(func() {
		client, err = login()
		if p, ok := errors.AsType[*v1alpha1.HostProblem](err); ok && p.Reason != v1alpha1.ReasonHostUnreachable {
			f.refusal = err
		}
	})
	switch {
	case client != nil || err != nil:
		return client, err
	case f.refusal != nil:
		return nil, f.refusal
	}
	return login()
}
