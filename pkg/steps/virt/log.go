package virt

import (
	"context"
	"fmt"
	"io"
	"strings"
	"time"

	"opdev.io/guestcluster/pkg/steps/internal/limit"
	"opdev.io/guestcluster/pkg/steps/step"
)

// Log tells where several things stand, each when it changes.
type Log struct {
	// Out gets the lines.
	Out io.Writer
	// Now is the clock.
	Now func() time.Time

	begun  time.Time
	topics []string
	last   map[string]string
	// due has, for each topic and state, when Wait may next tell its cause. Told has those that it has told.
	due  map[string]time.Time
	told map[string]bool
}

// causeAfter is how long a state lasts before its cause is told, and how often a cause that changes is told again.
const causeAfter = 30 * time.Second

// Wait is Say for a state that may last. Once it has, the longer text with its cause takes its place.
func (l *Log) Wait(topic, state, withCause string) {
	key, now := topic+": "+state, l.Now()
	if l.due == nil {
		l.due, l.told = map[string]time.Time{}, map[string]bool{}
	}
	if l.due[key].IsZero() {
		l.due[key] = now.Add(causeAfter)
	}
	switch {
	case !now.Before(l.due[key]):
		l.due[key], l.told[key] = now.Add(causeAfter), true
		l.Say(topic, withCause)
	case !l.told[key]:
		l.Say(topic, state)
	}
}

// Say tells where a thing stands, with the seconds since the first line.
func (l *Log) Say(topic, text string) {
	if l.last == nil {
		l.begun, l.last = l.Now(), map[string]string{}
	}
	old, known := l.last[topic]
	if known && old == text {
		return
	}
	if !known {
		l.topics = append(l.topics, topic)
	}
	l.last[topic] = text
	fmt.Fprintf(l.Out, "%s: %s (%ds)\n", topic, text, int(l.Now().Sub(l.begun).Seconds()))
}

// Explain adds to an error what else is known: the newest warning, when the
// infrastructure failed, and what was said last, when ctx ended.
func (l *Log) Explain(ctx context.Context, err error, warnings *Warnings) error {
	if err == nil || step.ExitCode(err) == step.ExitUser {
		return err
	}
	var known []string
	if ctx.Err() != nil {
		for _, topic := range l.topics {
			known = append(known, topic+": "+l.last[topic])
		}
	}
	warning := warnings.unlessIn(err.Error() + strings.Join(known, "; "))
	if warning != "" {
		known = append(known, warning)
	}
	if len(known) > 0 {
		err = &step.Error{Code: step.ExitCode(err), Err: fmt.Errorf("%w; last seen: %s", err, strings.Join(known, "; "))}
	}
	return limit.AtDeadline(ctx, err)
}
