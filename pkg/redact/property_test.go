package redact

import (
	"cmp"
	"encoding/base64"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
)

const (
	digits       = "0123456789"
	lowerCase    = "abcdefghijklmnopqrstuvwxyz"
	letters      = lowerCase + "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
	alphanumeric = letters + digits
	// fragment is the length from which a part of a credential counts as shown.
	fragment = 10
)

type generator struct{ *rand.Rand }

func (g generator) pick(list ...string) string { return list[g.IntN(len(list))] }

func (g generator) word(alphabet string, shortest, longest int) string {
	word := make([]byte, shortest+g.IntN(longest-shortest+1))
	for i := range word {
		word[i] = alphabet[g.IntN(len(alphabet))]
	}
	return string(word)
}

func (g generator) encoded(shortest, longest int) string {
	data := make([]byte, shortest+g.IntN(longest-shortest+1))
	for i := range data {
		data[i] = byte(g.Uint32())
	}
	return base64.StdEncoding.EncodeToString(data)
}

// in puts a credential in the place of the @ of one of the templates.
func (g generator) in(credential string, templates ...string) (string, []string) {
	return strings.Replace(g.pick(templates...), "@", credential, 1), []string{credential}
}

// privateKey returns the lines of a PEM block, and those of its body.
func (g generator) privateKey() (lines, body []string) {
	label := g.pick("", "RSA ", "EC ", "OPENSSH ", "ENCRYPTED ") + "PRIVATE KEY-----"
	for line := range slices.Chunk([]byte(g.encoded(100, 400)), []int{64, 70, 76}[g.IntN(3)]) {
		body = append(body, string(line))
	}
	lines = []string{"-----BEGIN " + label}
	if g.IntN(3) == 0 {
		lines = append(lines, "Proc-Type: 4,ENCRYPTED", "DEK-Info: AES-128-CBC,"+g.word(digits+"ABCDEF", 32, 32), "")
	}
	return append(append(lines, body...), "-----END "+label), body
}

// forms return a text with credentials that the rules know, and those credentials.
var forms = map[string]func(generator) (string, []string){
	"a private key": func(g generator) (string, []string) {
		lines, body := g.privateKey()
		return strings.Join(lines, g.pick("\n", `\n`, " ")), body
	},
	"a private key without its end": func(g generator) (string, []string) {
		lines, body := g.privateKey()
		return strings.Join(lines[:len(lines)-1-g.IntN(2)], g.pick("\n", `\n`, " ")), body
	},
	"a private key without its start": func(g generator) (string, []string) {
		lines, body := g.privateKey()
		return strings.Join(lines[len(lines)-2-g.IntN(len(body)):], g.pick("\n", `\n`, " ")), body
	},
	"a private key with another line inside": func(g generator) (string, []string) {
		lines, body := g.privateKey()
		return strings.Join(slices.Insert(lines, 1+g.IntN(len(lines)-1), g.pick(ordinary...)), "\n"), body
	},
	"a part of a private key with escapes": func(g generator) (string, []string) {
		lines, body := g.privateKey()
		escape := strings.NewReplacer("/", g.pick("/", `\/`), "+", g.pick("+", `\u002b`, `\u002B`)).Replace
		text := strings.Join(lines[:len(lines)-1], "\n")
		if g.IntN(2) == 0 {
			text = strings.Join(lines[1:], "\n")
		}
		return escape(text), body
	},
	"a password": func(g generator) (string, []string) {
		return g.in(g.word(alphanumeric+"!#%&*+,-./:;=?^_~", 10, 30),
			"password=@", "DB_PASSWD: @", "--api-key=@", `{"aToken":false,"clientSecret":"@"}`, `{\"token\":\"@\"}`)
	},
	"a quoted password": func(g generator) (string, []string) {
		return g.in(strconv.Quote(g.word(alphanumeric+`  ""\`, 10, 30)), "passphrase=@", `{"auth":null,"password":@}`)
	},
	"a token": func(g generator) (string, []string) {
		part := func() string { return g.word(alphanumeric+"-_", 20, 90) }
		return g.in(g.pick("eyJ"+part()+".eyJ"+part()+"."+part(), "sha256~"+part()), "@", "got @.", `"@"`, `a\n@`)
	},
	"a header": func(g generator) (string, []string) {
		return g.in(g.encoded(9, 60), "Authorization: Bearer @", `a\nBasic @`, `{"auth":"@"}`, "auth: @")
	},
	"a URL": func(g generator) (string, []string) {
		return g.in(g.word(alphanumeric, 10, 40), "https://robot:@@git.test/a", `Get "https://s3.test/a?b=c&sig=@"`)
	},
	"a password's hash": func(g generator) (string, []string) {
		return g.in("$2y$10$"+g.word(alphanumeric+"./", 53, 53), "developer:@")
	},
	"kubeadmin's password": func(g generator) (string, []string) {
		part := func() string { return g.word(alphanumeric, 5, 5) }
		return g.in(part()+"-"+part()+"-"+part()+"-"+part(), "@", "oc login -p @", `a\n@`)
	},
	"a bootstrap token": func(g generator) (string, []string) {
		return g.in(g.word(lowerCase+digits, 6, 6)+"."+g.word(lowerCase+digits, 16, 16), "@", "--token @", `a\n@`)
	},
	"a key of 64 hex digits": func(g generator) (string, []string) {
		return g.in(g.word(digits+"abcdef", 64, 64), "--certificate-key @", "Using certificate key:\n@",
			"SECRET_KEY_BASE=@", "the signing key is @", "digest verified with secret @", "/var/lib/keys/@")
	},
	"a long key": func(g generator) (string, []string) {
		return g.in(g.pick(g.encoded(32, 90), g.word(letters, 41, 64), g.word(alphanumeric, 41, 64)),
			"@", "got @ (new)", "hvs.@", "https://git.test/@.json", "TestLogin/@", "main.login(@)", "main.go:12: @")
	},
}

var ordinary = []string{
	"Starting workers", "panic: assignment to entry in nil map", "main.run(0x1, {0x2, 0x3})", "exit status 2",
	"--- FAIL: TestLogin (0.01s)", `"Reconciled" deployment="shop/web" replicas=3`,
}

// layouts are how programs write a line. Their arguments are a number and the message.
var layouts = []string{
	"%.0s%s", "2026-01-02T03:04:05.%sZ %s", "I0102 03:04:05.%s       1 main.go:12] %s", "%.0s-\t\"%s\",",
	`{"ts":1767323045.%s,"msg":"%s","logger":"setup"}`, `time=%s msg="%s" level=info`, "node kubelet[%s]: %s\r",
}

// TestNoCredentialOfAKnownFormStays tries as many seeds as REDACT_SEEDS says.
func TestNoCredentialOfAKnownFormStays(t *testing.T) {
	seeds, err := strconv.ParseUint(cmp.Or(os.Getenv("REDACT_SEEDS"), "200"), 10, 64)
	if err != nil {
		t.Fatal(err)
	}
	for name, form := range forms {
		misses, example := 0, ""
		for seed := range seeds {
			g := generator{rand.New(rand.NewPCG(seed, 0))}
			text, credentials := form(g)
			if g.IntN(3) == 0 {
				text = "-----BEGIN PRIVATE KEY-----\n" + text // Its rules must not take the name of another credential.
			}
			layout, log := g.pick(layouts...), ""
			for line := range strings.SplitSeq(g.pick(ordinary...)+"\n"+text+"\n"+g.pick(ordinary...), "\n") {
				log += fmt.Sprintf(layout, g.word(digits, 3, 9), line) + "\n"
			}
			got := Text(log) + Log(log)
			if slices.ContainsFunc(credentials, func(credential string) bool { return shows(got, credential) }) {
				misses, example = misses+1, fmt.Sprintf("seed %d turns\n%sinto\n%s", seed, log, got)
			}
		}
		if misses > 0 {
			t.Errorf("%s: %d of %d seeds miss; %s", name, misses, seeds, example)
		}
	}
}

// shows ignores fewer than six characters, which an ordinary line can have by chance.
func shows(text, credential string) bool {
	length := min(len(credential), fragment)
	for i := 0; length >= 6 && i+length <= len(credential); i++ {
		if strings.Contains(text, credential[i:i+length]) {
			return true
		}
	}
	return false
}

func FuzzAPEMHeaderTakesNoOrdinaryLine(f *testing.F) {
	f.Add("no ", "RSA PRIVATE KEY----- found\n"+strings.Repeat("Q2Fu", 16))
	f.Add("-----END PRIVATE KEY-----\n", "CERTIFICATE-----\nProc-Type: 4,ENCRYPTED")
	f.Fuzz(func(t *testing.T, before, after string) {
		const last = "\nthe cause: [it failed]\n"
		got := Log(before + "-----BEGIN " + after + "\n" + last)
		if !strings.HasSuffix(got, last) {
			t.Errorf("got %q", got)
		}
	})
}
