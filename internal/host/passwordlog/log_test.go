package passwordlog

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
)

// try makes one trial if the log allows it, and says whether it did.
func try(log Log, login Login, outcome Outcome) bool {
	r := log.Of(login)
	if r.Blocker(login) != "" {
		return false
	}
	r.End(login.Server, "trial", outcome)
	log[login.Account()] = r
	return true
}

func retry(log Log, login Login) {
	r := log.Of(login)
	r.Retry(login)
	log[login.Account()] = r
}

func TestWhichServersGetThePassword(t *testing.T) {
	// In a history, + accepts, - rejects, ? asks for a retry, and "new" changes the Secret. Hosts a to c are known, and x and y are new.
	for name, c := range map[string]struct{ history, want string }{
		"nothing is known":                       {"", "abcxy"},
		"a new inventory has a wrong password":   {"-x", "abc"},
		"one host has another password":          {"+a -b", "ac"},
		"a success clears the others":            {"+a -b +c", "acxy"},
		"new hosts stop no known one":            {"+a -x", "abc"},
		"the password was changed on the hosts":  {"+a -a -b", ""},
		"a changed Secret gets one attempt":      {"+a new -a", ""},
		"a corrected Secret":                     {"-a -b new", "abcxy"},
		"a retry of another host":                {"+a new -a ?b", "b"},
		"that host accepts":                      {"+a new -a ?b +b", "bcxy"},
		"a retry of all hosts ends at a failure": {"-a -b ?a ?b ?c -c", ""},
		"retries of one host stop no other":      {"+a -b ?b -b ?b -b", "ac"},
		"a needless retry is not kept for later": {"?a -b -c", ""},
	} {
		log, digest := Log{}, "first"
		login := func(server string) Login { return Login{Digest: digest, Server: server, Known: server < "x"} }
		for event := range strings.FieldsSeq(c.history) {
			switch outcome := map[byte]Outcome{'+': Accepted, '-': Rejected}[event[0]]; {
			case event == "new":
				digest = "second"
			case event[0] == '?':
				retry(log, login(event[1:]))
			case !try(log, login(event[1:]), outcome):
				t.Errorf("%s: %s is blocked", name, event)
			}
		}
		got := ""
		for server := range strings.SplitSeq("abcxy", "") {
			if log.Of(login(server)).Blocker(login(server)) == "" {
				got += server
			}
		}
		if got != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}

// pam_faillock and most directories lock an account after three failures in a row.
func TestUnattendedAttemptsLockNothing(t *testing.T) {
	for seed := range uint64(500) {
		random := rand.New(rand.NewPCG(seed, 0))
		log, inARow, failures, wrong := Log{}, 0, map[int]int{}, map[int]bool{}
		for range 100 {
			n := random.IntN(6)
			if random.IntN(8) == 0 {
				wrong[n] = !wrong[n]
			}
			outcome := map[bool]Outcome{false: Accepted, true: Rejected}[wrong[n]]
			if !try(log, Login{Digest: "a", Server: fmt.Sprint(n), Known: n < 4}, outcome) {
				continue
			}
			if log = Parse(log.Encode()); outcome == Accepted {
				inARow = 0
				continue
			}
			inARow++
			if failures[n]++; failures[n] > 1 || inARow > 2 {
				t.Fatalf("seed %d: %d failures on server %d, and %d in a row", seed, failures[n], n, inARow)
			}
		}
	}
}

func FuzzParse(f *testing.F) {
	for _, text := range []string{"", "null", "[", `{"hosts/":null}`, `{"hosts/":{"digest":"a","strikes":["b"],"trial":"c"}}`} {
		f.Add([]byte(text))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		log, login := Parse(text), Login{Digest: "a", Server: "b"}
		retry(log, login)
		if !try(log, login, Rejected) || try(Parse(log.Encode()), login, Rejected) {
			t.Errorf("a retry does not allow exactly one attempt: %s", log.Encode())
		}
		if again := Parse(log.Encode()).Encode(); !bytes.Equal(again, log.Encode()) {
			t.Errorf("%s is read as %s", log.Encode(), again)
		}
	})
}
