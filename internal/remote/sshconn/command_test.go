package sshconn

import (
	"os/exec"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"
)

// runLocally passes input to the command line as sshd would.
func runLocally(input string) (string, error) {
	s := &session{end: "END-OF-THE-OUTPUT", stdout: newOutput(maxStdout), stderr: newOutput(maxStderr)}
	shell := exec.Command("sh", "-c", rootLine)
	shell.Stdin, shell.Stdout, shell.Stderr = strings.NewReader(s.end+"\n"+input), s.stdout, s.stderr
	return s.result(shell.Run())
}

func encode(t *testing.T, command Command) string {
	t.Helper()
	input, err := command.Encode()
	if err != nil {
		t.Fatal(err)
	}
	return input
}

func FuzzValuesStayData(f *testing.F) {
	for _, seed := range []string{"", " \n", "$(echo x) `echo y` '\"\\", "\n. 0\n", "-n", "é\xff\x01\x7f", readyMarker, strings.Repeat("long", 1<<16)} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, value string) {
		value = strings.ReplaceAll(value, "\x00", "")
		command := Command{Script: `printf '%s|' "$value" "$@"; cat`, Vars: map[string]string{"value": value}, Args: []string{value, ""}}
		if out, err := runLocally(encode(t, command)); err != nil || out != value+"|"+value+"||" {
			t.Errorf("%q, %v", out, err)
		}
	})
}

func TestTruncatedInputRunsNothing(t *testing.T) {
	input := encode(t, Command{Script: "exit 42; :", Args: []string{"/a/b"}})
	for cut := range 20 {
		_, err := runLocally(input[:len(input)-cut])
		if err == nil || strings.Contains(err.Error(), "exit code 42") != (cut == 0) {
			t.Errorf("without the last %d bytes: %v", cut, err)
		}
	}
}

func TestEncodeRefusesWhatBashWouldMisread(t *testing.T) {
	for _, vars := range []map[string]string{{"a[1]": ""}, {"PATH": ""}, {"a": "\x00"}} {
		if _, err := (Command{Vars: vars}).Encode(); err == nil {
			t.Errorf("accepted %q", vars)
		}
	}
}

func TestOutputIsBounded(t *testing.T) {
	for script, want := range map[string]string{
		"head -c 5M /dev/zero":   "more than 4 MiB",
		"seq 100000 >&2; exit 3": "99999 100000",
	} {
		if _, err := runLocally(encode(t, Command{Script: script})); err == nil || !strings.HasSuffix(err.Error(), want) || len(err.Error()) > maxMessage {
			t.Errorf("%s: %v", script, err)
		}
	}
}

// csh and fish interpret these characters even between single quotes.
func TestCommandLineSuitsOtherLoginShells(t *testing.T) {
	if strings.ContainsAny(sudoLine, "!\\\n") {
		t.Errorf("the command line is %s", sudoLine)
	}
}

func FuzzOutputSkipsTheLogin(f *testing.F) {
	f.Add("Welcome"+promptMarker, "result", uint8(0))
	f.Add(strings.Repeat(sudoLine+"\n", 100), readyMarker, uint8(6))
	f.Fuzz(func(t *testing.T, login, result string, size uint8) {
		stream, o := login+readyMarker+result, newOutput(maxStdout)
		for chunk := range slices.Chunk([]byte(stream), int(size)+1) {
			o.Write(chunk)
		}
		if _, want, _ := strings.Cut(stream, readyMarker); string(o.text) != want || o.truncated {
			t.Errorf("%q, want %q", o.text, want)
		}
	})
}

func FuzzProblem(f *testing.F) {
	f.Add("\x1b[2J\r\n\xff" + strings.Repeat("é", 500))
	f.Fuzz(func(t *testing.T, text string) {
		if m := Problem("", text).Message; len(m) > maxMessage || !utf8.ValidString(m) || strings.ContainsAny(m, "\x00\x1b\r\n") {
			t.Errorf("%q", m)
		}
	})
}
