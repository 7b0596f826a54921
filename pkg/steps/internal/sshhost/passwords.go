package sshhost

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"io"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/client-go/rest"

	"opdev.io/guestcluster/internal/host/hostjob"
	"opdev.io/guestcluster/internal/host/passwordlog"
	"opdev.io/guestcluster/pkg/steps/internal/sshconn"
	"opdev.io/guestcluster/pkg/steps/kube"
	"opdev.io/guestcluster/pkg/steps/step"
)

const (
	trialPause = 200 * time.Millisecond
	// trialTimeout ends the wait for a run that was killed during its trial. It is shorter than an SSH handshake may take.
	trialTimeout = 15 * time.Second
)

// PasswordGuard makes a run follow its inventory's password log. The first use of
// a password in a run is a trial, and the trials of all runs take turns.
type PasswordGuard struct {
	secrets  *kube.Objects[corev1.Secret]
	progress io.Writer
	patience time.Duration
	// accepted has the logins that have succeeded in this run. Only a rejection of theirs is recorded.
	accepted sync.Map

	mu sync.Mutex
	// log serves this run alone if there is no Secret, as for a job of an earlier release.
	log passwordlog.Log
	// passed has each account's count of trials when this run first needed its password.
	passed map[string]int
}

// NewPasswordGuard returns the guard for one run in a namespace.
func NewPasswordGuard(config *rest.Config, namespace string, progress io.Writer) (*PasswordGuard, error) {
	config = rest.CopyConfig(config)
	config.QPS = -1 // a handshake waits for these requests
	secrets, err := kube.NewObjects[corev1.Secret](config, corev1.SchemeGroupVersion.WithResource("secrets"), namespace)
	return &PasswordGuard{secrets: secrets, progress: progress, patience: trialTimeout, log: passwordlog.Log{}, passed: map[string]int{}}, err
}

// For returns the context for the commands on some hosts of the inventory.
func (g *PasswordGuard) For(ctx context.Context, targets ...hostjob.Target) context.Context {
	scoped := targetGuard{PasswordGuard: g, known: map[string]bool{}}
	for _, target := range targets {
		host := passwordlog.Logins(target)[0]
		scoped.name, scoped.known[host.Server] = target.PasswordLog, host.Known
	}
	return sshconn.WithPasswordGuard(ctx, scoped)
}

// targetGuard adds what a job says about its hosts.
type targetGuard struct {
	*PasswordGuard
	name  string
	known map[string]bool
}

// Begin implements sshconn.PasswordGuard.
func (g targetGuard) Begin(ctx context.Context, login passwordlog.Login) (func(passwordlog.Outcome), error) {
	login.Known = g.known[login.Server] && !login.Bastion
	_, repeated := g.accepted.Load(login)
	var trial string
	if !repeated {
		var err error
		if trial, err = g.admit(ctx, login); err != nil {
			return nil, err
		}
	}
	return func(outcome passwordlog.Outcome) {
		if outcome == passwordlog.Accepted {
			g.accepted.Store(login, true)
		}
		if repeated && outcome != passwordlog.Rejected {
			return
		}
		err := g.update(context.WithoutCancel(ctx), func(log passwordlog.Log) {
			if record := log[login.Account()]; record.Digest == login.Digest {
				record.End(login.Server, trial, outcome)
				log[login.Account()] = record
			}
		})
		if err != nil {
			fmt.Fprintf(g.progress, "the answer of %s to the password is not recorded: %v\n", login.Server, err)
		}
	}, nil
}

// admit waits until the login has a trial, or needs none because one has succeeded during this run.
func (g targetGuard) admit(ctx context.Context, login passwordlog.Login) (trial string, err error) {
	own, awaited := rand.Text(), ""
	for waited := time.Duration(0); ; waited += trialPause {
		var blocker string
		var admitted bool
		err := g.update(ctx, func(log passwordlog.Log) {
			record := log.Of(login)
			if record.Trial != awaited {
				awaited, waited = record.Trial, 0
			}
			free := record.Trial == "" || record.Trial == own || waited > g.patience
			proven := g.proven(login, record) && record.Trial != own
			blocker, admitted, trial = record.Blocker(login), free || proven, ""
			if blocker == "" && free && !proven {
				record.Trial, trial = own, own
				log[login.Account()] = record
			}
		})
		switch {
		case err != nil:
			return "", err
		case blocker != "":
			return "", sshconn.Withheld(blocker)
		case admitted:
			return trial, nil
		case !step.Pause(ctx, trialPause):
			return "", context.Cause(ctx)
		}
	}
}

// proven says whether a trial has succeeded since this run first needed the password, and none has failed since.
func (g targetGuard) proven(login passwordlog.Login, record passwordlog.Record) bool {
	first, seen := g.passed[login.Account()]
	if !seen {
		g.passed[login.Account()] = record.Passed
	}
	return seen && record.Passed > first && len(record.Strikes) == 0
}

// update applies a change to the stored log, again after each conflict.
func (g targetGuard) update(ctx context.Context, change func(passwordlog.Log)) error {
	return retry(ctx, "update Secret "+g.name, func(ctx context.Context) error {
		g.mu.Lock()
		defer g.mu.Unlock()
		for g.name != "" {
			err := g.updateSecret(ctx, change)
			if apierrors.IsNotFound(err) {
				break
			}
			if !apierrors.IsConflict(err) {
				return err
			}
		}
		change(g.log)
		return nil
	})
}

func (g targetGuard) updateSecret(ctx context.Context, change func(passwordlog.Log)) error {
	secret, err := g.secrets.Get(ctx, g.name)
	if err != nil {
		return err
	}
	log := passwordlog.Parse(secret.Data[passwordlog.Key])
	before := string(log.Encode())
	if change(log); string(log.Encode()) == before {
		return nil
	}
	patch, err := json.Marshal(corev1.Secret{
		ResourceVersion: secret.ResourceVersion, Data: map[string][]byte{passwordlog.Key: log.Encode()},
	})
	if err == nil {
		_, err = g.secrets.Patch(ctx, g.name, patch)
	}
	return err
}
