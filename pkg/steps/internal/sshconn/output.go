package sshconn

import (
	"bytes"
	"strings"
)

// RecordedLogin is the cause and the remedy for a login that sends standard error to standard output.
const RecordedLogin = "the login mixes error messages into the output of commands, as session recording does; " +
	"exclude the SSH user from recording, or give it an ordinary shell"

// CutMerged reports whether a command's output comes from such a login. Each stream begins with a marker, so one of
// the two is left, which CutMerged removes. The command must not print that marker.
func CutMerged(out string) (rest string, merged bool) { return strings.CutPrefix(out, readyMarker) }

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
