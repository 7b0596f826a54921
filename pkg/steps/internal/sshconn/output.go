package sshconn

import (
	"bytes"
	"strings"
)

// Merged reports whether a command's output comes from a login that sends standard error to standard output, as
// session recording does. Each stream begins with a marker, so one of the two is left. The command must not print it.
func Merged(out string) bool { return strings.HasPrefix(out, readyMarker) }

// output collects the end of one stream of a session. It discards what the
// login printed before readyMarker. Only the channels may be read while the session runs.
type output struct {
	ready, prompt chan struct{}

	limit     int
	text      []byte
	started   bool
	truncated bool
	prompts   int
}

func newOutput(limit int) *output {
	// Two prompts matter: the first gets the password, the second ends the attempt.
	return &output{ready: make(chan struct{}), prompt: make(chan struct{}, 2), limit: limit}
}

// Write implements io.Writer.
func (o *output) Write(p []byte) (int, error) {
	o.text = append(o.text, p...)
	if !o.started {
		o.scanLogin()
	}
	limit := o.limit
	if !o.started {
		limit = maxStderr
	}
	if excess := len(o.text) - limit; excess > 0 {
		o.text, o.truncated = o.text[excess:], o.started
	}
	return len(p), nil
}

func (o *output) scanLogin() {
	if _, after, found := bytes.Cut(o.text, []byte(readyMarker)); found {
		o.text, o.started = after, true
		close(o.ready)
		return
	}
	for {
		_, after, found := bytes.Cut(o.text, []byte(promptMarker))
		if !found {
			return
		}
		o.text = after
		if o.prompts++; o.prompts <= cap(o.prompt) {
			o.prompt <- struct{}{}
		}
	}
}
