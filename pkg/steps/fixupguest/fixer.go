package fixupguest

import (
	"context"
	"flag"
	"fmt"
	"io"
	"net"
	"sync"
	"time"

	"golang.org/x/crypto/bcrypt"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/rest"

	"opdev.io/guestcluster/pkg/redact"
	"opdev.io/guestcluster/pkg/steps/guest"
	"opdev.io/guestcluster/pkg/steps/internal/limit"
	"opdev.io/guestcluster/pkg/steps/kube"
	"opdev.io/guestcluster/pkg/steps/step"
)

// Fixer is the step.
type Fixer struct {
	Options
	// Locator finds the guest, Secrets keep its pinned host key.
	Locator  guest.Locator
	Secrets  guest.Secrets
	Progress io.Writer
	// Dial is the network to the guest.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)
	// Handshake bounds one SSH handshake; zero is the package's own.
	Handshake time.Duration
	Now       func() time.Time
	// Pause lies between two tries of a phase, Poll between two looks at CSRs,
	// Settle between two looks at the operators.
	Pause        wait.Backoff
	Poll, Settle time.Duration
	// HashCost is bcrypt's for passwords.
	HashCost int
	// Limit shortens a phase; nil and zero leave it its own limit.
	Limit func(phase string) time.Duration
}

// Command is the step as a subcommand.
func Command() step.Command {
	return step.Command{
		Name:  "fix-up-guest",
		Short: "configure a booted CRC guest as a unique cluster, over SSH",
		New: func(flags *flag.FlagSet, progress io.Writer) step.Runner {
			f := newFixer(progress)
			f.Bind(flags)
			return kube.Connected(f, f.connect)
		},
	}
}

func newFixer(progress io.Writer) *Fixer {
	return &Fixer{
		Progress: progress, Dial: (&net.Dialer{Timeout: 10 * time.Second}).DialContext, Now: time.Now,
		Pause: wait.Backoff{Duration: time.Second, Factor: 1.5, Jitter: 0.1, Steps: 6, Cap: 2 * time.Second},
		Poll:  time.Second, Settle: 30 * time.Second, HashCost: bcrypt.DefaultCost,
	}
}

func (f *Fixer) connect(config *rest.Config) (err error) {
	if f.Secrets, err = kube.NewSecrets(config, f.Namespace); err != nil {
		return err
	}
	f.Locator, err = guest.NewVMI(config, f.Namespace, f.Name)
	return err
}

// Run goes through all phases.
func (f *Fixer) Run(ctx context.Context) error { return f.run(ctx, phases) }

func (f *Fixer) run(ctx context.Context, phases []phase) error {
	if err := f.validate(); err != nil {
		return err
	}
	id, err := readIdentity(f.IdentityDir)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, f.Timeout)
	defer cancel()
	x := f.fixup(id)
	defer x.close()
	for _, p := range phases {
		if err := x.perform(ctx, p); err != nil {
			return err
		}
	}
	return nil
}

// fixup is one run of the step on one guest.
type fixup struct {
	*Fixer
	id       *identity
	out      io.Writer
	dialer   *guest.Dialer
	link     *guest.Link
	door     *guest.Door
	address  string // the guest's own
	host     string
	stop     func() // ends the approver
	approved approvals
	alive    int    // how often the bundle's key was found alive after a swap
	said     string // the last trouble of the operators
	// printed has the conditions of Available operators that have been printed.
	printed []string
	// progressingUntil is when the wait for Progressing operators ends.
	progressingUntil time.Time
}

func (f *Fixer) fixup(id *identity) *fixup {
	dialer := &guest.Dialer{
		Locator: f.Locator, Dial: f.Dial, Handshake: f.Handshake, Keys: []guest.Key{id.instanceKey, id.bootKey},
		Pins: &guest.Pins{Secrets: f.Secrets, Secret: f.KubeconfigSecret, Instance: f.Instance},
	}
	link := guest.NewLink(dialer)
	return &fixup{
		Fixer: f, id: id, out: &lines{to: f.Progress}, dialer: dialer, link: link,
		door: guest.NewDoor(link, id.admin), stop: func() {},
	}
}

func (f *fixup) close() {
	f.stop()
	f.door.Forget()
	f.link.Close()
}

// adviseAfter is how long a phase lasts before its hint is shown.
const adviseAfter = 30 * time.Second

// perform repeats a phase until it succeeds, fails for good or its limit is reached.
func (f *fixup) perform(ctx context.Context, p phase) error {
	began, allowed := f.Now(), limit.Scale(p.limit, f.Timeout)
	if f.Limit != nil && f.Limit(p.name) > 0 {
		allowed = min(allowed, f.Limit(p.name))
	}
	fmt.Fprintf(f.out, "%s: started\n", p.name)
	limited, cancel := context.WithTimeout(ctx, allowed)
	defer cancel()
	advised := false
	err := step.Retry(limited, f.Pause, f.out, func(ctx context.Context) error {
		err := p.run(f, ctx)
		lasts := err != nil && f.Now().Sub(began) >= adviseAfter
		if lasts && !advised {
			advised = true
			fmt.Fprintf(f.out, "%s: may take minutes; if it does not end, %s\n", p.name, p.hint)
		}
		return err
	})
	took := f.Now().Sub(began).Seconds()
	if err == nil {
		fmt.Fprintf(f.out, "%s: done in %.1f s\n", p.name, took)
		return nil
	}
	fmt.Fprintf(f.out, "%s: failed after %.1f s\n", p.name, took)
	err = fmt.Errorf("phase %q: %w", p.name, err)
	switch {
	case step.ExitCode(err) != step.ExitTimeout:
	case ctx.Err() != nil:
		err = limit.AtDeadline(ctx, fmt.Errorf("%w; %s", err, p.hint))
	default:
		err = limit.Reached(fmt.Errorf("%w; the guest is slow or stuck: %s", err, p.hint), allowed, limit.TimeoutSetting)
	}
	return &plain{err}
}

// plain is an error without credentials: guests have a say in its text.
type plain struct{ err error }

func (p *plain) Error() string { return redact.Text(p.err.Error()) }

func (p *plain) Unwrap() error { return p.err }

// lines writes whole lines of several goroutines without credentials.
type lines struct {
	mu sync.Mutex
	to io.Writer
}

func (l *lines) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	_, err := io.WriteString(l.to, redact.Text(string(p)))
	return len(p), err
}
