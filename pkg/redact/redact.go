package redact

import (
	"regexp"
	"slices"
	"strings"
)

// Mark stands where something was removed.
const Mark = "[redacted]"

const (
	// wordStart also matches after a newline or a tab that is escaped, as in JSON.
	wordStart = `(\\[nt]|\b)`
	// literal continues a quoted key whose value is no credential.
	literal = `\\*["']\s*:\s*(?:true|false|null)(?:[\s,}\]]|$)`
	quoted  = `"(?:[^"\\]|\\.)*"|\\?"[^"]*"|'[^']*'`
)

// In each pattern, the credential follows group 1. A match without that group has none.
var secrets = []struct {
	hint    hint
	pattern *regexp.Regexp
}{
	{containsAny("bearer", "basic"), regexp.MustCompile(`(?i)((?:\\[nt]|\b)(?:bearer|basic)\s+)[A-Za-z0-9._~+/=-]{8,}`)},
	{containsAny("eyj"), regexp.MustCompile(wordStart + `eyJ[A-Za-z0-9_-]+(\.[A-Za-z0-9_-]+)*`)},
	{containsAny("sha256~"), regexp.MustCompile(wordStart + `sha256~[A-Za-z0-9_-]+`)},
	{containsAny("$2"), regexp.MustCompile(`()\$2[abxy]\$\d\d\$[./A-Za-z0-9]+`)},
	{containsAny("pass", "token", "key", "secret"),
		regexp.MustCompile(`(?i)\b[a-z_-]*(?:password|passwd|passphrase|token|token-secret|api[-_]?key|` +
			`client[-_]?secret|secret[-_]?access[-_]?key|[a-z]+-key-data)` +
			`(?:` + literal + `|(\\?["']?\s*[:=]\s*)(` + quoted + `|\S+))`)},
	{containsAny("auth"), regexp.MustCompile(`(?i)\bauth` +
		`(?:` + literal + `|(\\?["']?\s*[:=]\s*)(` + quoted + `|[A-Za-z0-9+/]{4,}={0,2}))`)},
	// A kubeadmin password stands alone in logs of installers.
	{hasDashedGroups, regexp.MustCompile(wordStart + `[A-Za-z0-9]{5}(-[A-Za-z0-9]{5}){3}\b`)},
	// kubeadm's bootstrap token and certificate key.
	{func(text string) bool { return hasBase64Run(text, 16) },
		regexp.MustCompile(wordStart + `[a-z0-9]{6}\.[a-z0-9]{16}\b`)},
	{containsAny("certificate"), regexp.MustCompile(`(?i)(certificate[-_ ]?key\W+)[0-9a-f]{64}`)},
}

// prose is how a wrapped error or a sentence continues after a word such as
// "token:". It is a closed list, because any other word may be a password.
var prose = regexp.MustCompile(`^((Get|Post|Put|Patch|Delete) \\?"http|(open|read|stat) /|secrets? \\?"|(` +
	`connection (refused|reset|closed|lost)|context (deadline|canceled)|permission denied|no (such|route|space)|not found|(unexpected )?EOF|` +
	`(dial|read|write) (tcp|udp|unix)|i/o timeout|timed out|(failed|unable) to|could not|the server|[Uu]nauthorized|[Ff]orbidden|x509|tls|` +
	`[Aa]uthentication|[Aa]uthorization|credentials)[:;,.]?(\s|$))`)

const (
	// longRun is the shortest match of long.
	longRun = 41
	// shortID is the number of digits by which Docker and crictl can find a container.
	shortID = 12
	// nameReach is how many bytes before a value may name it.
	nameReach = 32
)

var (
	long = regexp.MustCompile(`[A-Za-z0-9+/]{41,}={0,2}`)
	// A checksum is no secret, and a mismatch without its sums helps nobody.
	checksum = regexp.MustCompile(`^[0-9a-f]{64}$`)
	// Only its line tells a checksum from a key of the same form.
	aboutChecksums = regexp.MustCompile(`(?i)sha-?256|checksum|digest`)
	// The reasons of OpenShift's operators begin with the name of a controller.
	controllerName = regexp.MustCompile(`^([A-Z]{1,4}[a-z]{2,})+Controller$`)
	pathSegment    = regexp.MustCompile(`^[A-Z]?([a-z]{0,39}|[a-z0-9]{1,15})$`)
	credentialName = regexp.MustCompile(`(?i)key|secret|token|pass|pwd|credential|auth|hmac|seed|salt|cookie|session`)
	testName       = regexp.MustCompile(`(^|/)(Test|Benchmark|Fuzz|Example)[A-Z][A-Za-z0-9]*`)
	// stackFrame matches a source line, a method, a call, and a function before its goroutine or its source line.
	stackFrame = regexp.MustCompile(`[\w./@!+-]+\.(go:\d|\(\*?\w+(\[\.\.\.\])?\)\.[\w.]+|` +
		`\w+((\[\.\.\.\])?\(| in goroutine \d|\\n\\t[\w./@!+-]+\.go:\d))`)
)

var (
	address  = regexp.MustCompile(`[A-Za-z][A-Za-z0-9+.-]*://([^\s"'<>\\]|\\u00[0-9a-f]{2})+`) // as JSON writes & too
	userinfo = regexp.MustCompile(`://[^/?#]*@`)
	query    = regexp.MustCompile(`[?#].*?([:;,.)\]}]*)$`)
	// A harmless query is already redacted, or has only options of the Kubernetes API.
	harmless = regexp.MustCompile(`^(\?\[redacted\]|(([?&]|\\u0026)(timeout|timeoutSeconds|limit|watch|allowWatchBookmarks|resourceVersion|` +
		`labelSelector|fieldSelector|fieldManager|force|dryRun)=[\w%.+-]*)+)[:;,.)\]}]*$`)
)

// URLs removes user, password, query and fragment from all URLs in a text:
// URLs that were signed in advance carry their credential in the query.
// A query that has only options of the Kubernetes API stays.
func URLs(text string) string {
	if !strings.Contains(text, "://") {
		return text
	}
	return address.ReplaceAllStringFunc(text, func(url string) string {
		url = userinfo.ReplaceAllString(url, "://"+Mark+"@")
		if harmless.MatchString(query.FindString(url)) {
			return url
		}
		return query.ReplaceAllString(url, "?"+Mark+"$1")
	})
}

// Text removes what may be a credential from a text.
func Text(text string) string {
	return removeLong(removePEMParts(removeSecrets(removePEMBlocks(text))))
}

// Log is Text for a log, in which only a PEM block spans lines. Most lines then need no regular expression.
func Log(log string) string {
	var out strings.Builder
	out.Grow(len(log))
	for line := range strings.Lines(removePEMBlocks(log)) {
		out.WriteString(removeSecrets(line))
	}
	return removeLong(removePEMParts(out.String()))
}

func removeSecrets(text string) string {
	text = URLs(text)
	lower := fold(text)
	for _, secret := range secrets {
		if secret.hint(lower) {
			text = remove(secret.pattern, text)
		}
	}
	return text
}

func remove(pattern *regexp.Regexp, text string) string {
	var out strings.Builder
	copied := 0
	for _, match := range pattern.FindAllStringSubmatchIndex(text, -1) {
		if start, end := match[3], match[1]; start >= 0 && !prose.MatchString(text[start:]) {
			out.WriteString(text[copied:start] + Mark)
			copied = end
		}
	}
	return out.String() + text[copied:]
}

// removeLong removes long runs of base64 characters, except paths, checksums, names and stack frames.
func removeLong(text string) string {
	var out strings.Builder
	out.Grow(len(text))
	previous := ""
	for line := range strings.Lines(text) {
		copied := 0
		if hasBase64Run(line, longRun) {
			sums, frames := aboutChecksums.MatchString(line), stackFrame.FindAllStringIndex(line, -1)
			for _, match := range long.FindAllStringIndex(line, -1) {
				start, end := match[0], match[1]
				contains := func(frame []int) bool { return frame[0] <= start && end <= frame[1] }
				if !slices.ContainsFunc(frames, contains) {
					out.WriteString(line[copied:start] + shorten(line, start, end, previous, sums))
					copied = end
				}
			}
		}
		out.WriteString(line[copied:])
		previous = line
	}
	return out.String()
}

// shorten returns what may stay of the long run line[start:end]. sums says whether the line is about checksums.
func shorten(line string, start, end int, previous string, sums bool) string {
	// A caller may have parted a value from its name, so digits alone can be a key.
	if isEncoded(line[start:end]) || checksum.MatchString(strings.TrimSpace(line)) {
		return Mark
	}
	segments := strings.Split(line[start:end], "/")
	for i, segment := range segments {
		before := line[:start]
		start += len(segment) + 1
		if !checksum.MatchString(segment) || strings.HasSuffix(before, "sha256:") {
			continue
		}
		// kubeadm names its certificate key at the end of the previous line.
		if namesCredential(before) || namesCredential(previous) {
			segments[i] = Mark
		} else if !sums {
			segments[i] = segment[:shortID] + Mark
		}
	}
	return strings.Join(segments, "/")
}

func namesCredential(before string) bool {
	return credentialName.MatchString(before[max(len(before)-nameReach, 0):])
}

// isEncoded reports whether a long run is neither the name of a test or a controller, nor a path, an ID or a checksum.
func isEncoded(word string) bool {
	rest := testName.ReplaceAllString(word, "")
	if rest != word && len(rest) < longRun || controllerName.MatchString(word) {
		return false
	}
	return slices.ContainsFunc(strings.Split(rest, "/"), func(segment string) bool {
		return !pathSegment.MatchString(segment) && !checksum.MatchString(segment)
	})
}
