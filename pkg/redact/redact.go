package redact

import (
	"regexp"
	"strings"
)

// Mark stands where something was removed.
const Mark = "[redacted]"

// In each pattern, group 1 is what stands before the credential. It is kept.
var secrets = []struct {
	hint    hint
	pattern *regexp.Regexp
}{
	{containsAny("-----begin "), regexp.MustCompile(`(?s)()-----BEGIN [A-Z0-9 ]+-----.*?(-----END [A-Z0-9 ]+-----|$)`)},
	{containsAny("bearer", "basic"), regexp.MustCompile(`(?i)\b((?:bearer|basic)\s+)[A-Za-z0-9._~+/=-]{8,}`)},
	{containsAny("eyj"), regexp.MustCompile(`()\beyJ[A-Za-z0-9_-]+(\.[A-Za-z0-9_-]+)*`)},
	{containsAny("sha256~"), regexp.MustCompile(`()\bsha256~[A-Za-z0-9_-]+`)},
	{containsAny("$2"), regexp.MustCompile(`()\$2[abxy]\$\d\d\$[./A-Za-z0-9]+`)},
	{containsAny("pass", "token", "key", "secret"),
		regexp.MustCompile(`(?i)\b([a-z_-]*(?:password|passwd|passphrase|token|token-secret|api[-_]?key|client[-_]?secret|secret[-_]?access[-_]?key|[a-z]+-key-data)\\?["']?\s*[:=]\s*)(\\?"[^"]*"|'[^']*'|\S+)`)},
	{containsAny("auth"), regexp.MustCompile(`(?i)(\\?["']?\bauth\\?["']?\s*[:=]\s*)(\\?"[^"]*"|'[^']*'|[A-Za-z0-9+/]{4,}={0,2})`)},
	// A kubeadmin password stands alone in logs of installers.
	{hasDashedGroups, regexp.MustCompile(`()\b[A-Za-z0-9]{5}(-[A-Za-z0-9]{5}){3}\b`)},
	// kubeadm's bootstrap token and certificate key.
	{func(text string) bool { return hasBase64Run(text, 16) }, regexp.MustCompile(`(\\[nt]|\b)[a-z0-9]{6}\.[a-z0-9]{16}\b`)},
	{containsAny("certificate"), regexp.MustCompile(`(?i)(certificate[-_ ]?key\W+)[0-9a-f]{64}`)},
}

// prose is how a wrapped error or a sentence continues after a word such as
// "token:". It is a closed list, because any other word may be a password.
var prose = regexp.MustCompile(`^((Get|Post|Put|Patch|Delete) \\?"http|(open|read|stat) /|secrets? \\?"|(` +
	`connection (refused|reset|closed|lost)|context (deadline|canceled)|permission denied|no (such|route|space)|not found|(unexpected )?EOF|` +
	`(dial|read|write) (tcp|udp|unix)|i/o timeout|timed out|(failed|unable) to|could not|the server|[Uu]nauthorized|[Ff]orbidden|x509|tls|` +
	`[Aa]uthentication|[Aa]uthorization|credentials)[:;,.]?(\s|$))`)

// longRun is the shortest match of long.
const longRun = 41

var (
	long = regexp.MustCompile(`[A-Za-z0-9+/]{41,}={0,2}`)
	// A checksum is no secret, and a mismatch without its sums helps nobody.
	checksum = regexp.MustCompile(`^[0-9a-f]{64}$`)
	// Only its line tells a checksum from a key of the same form.
	aboutChecksums = regexp.MustCompile(`(?i)sha-?256|checksum|digest`)
	// The reasons of OpenShift's operators begin with the name of a controller.
	controllerName = regexp.MustCompile(`^([A-Z]{1,4}[a-z]{2,})+Controller$`)
	pathSegment    = regexp.MustCompile(`^[A-Z]?([a-z]{0,39}|[a-z0-9]{1,15})$`)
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
	text = URLs(text)
	lower := fold(text)
	for _, secret := range secrets {
		if secret.hint(lower) {
			text = remove(secret.pattern, text)
		}
	}
	var out strings.Builder
	for line := range strings.Lines(text) {
		out.WriteString(removeLong(line))
	}
	return out.String()
}

func remove(pattern *regexp.Regexp, text string) string {
	var out strings.Builder
	copied := 0
	for _, match := range pattern.FindAllStringSubmatchIndex(text, -1) {
		if start, end := match[3], match[1]; !prose.MatchString(text[start:]) {
			out.WriteString(text[copied:start] + Mark)
			copied = end
		}
	}
	return out.String() + text[copied:]
}

// removeLong removes long runs of base64 characters, except paths, checksums and the names of controllers.
func removeLong(line string) string {
	if !hasBase64Run(line, longRun) {
		return line
	}
	sums := aboutChecksums.MatchString(line)
	return long.ReplaceAllStringFunc(line, func(word string) string {
		if controllerName.MatchString(word) {
			return word
		}
		for segment := range strings.SplitSeq(word, "/") {
			if !pathSegment.MatchString(segment) && (!sums || !checksum.MatchString(segment)) {
				return Mark
			}
		}
		return word
	})
}
