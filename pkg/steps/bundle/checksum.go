package bundle

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"

	"github.com/ProtonMail/go-crypto/openpgp/clearsign"
	"github.com/google/go-containerregistry/pkg/name"

	"opdev.io/guestcluster/internal/base/savedtext"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/steps/step"
)

// maxList bounds the list of checksums, which has a line for each bundle of a version.
const maxList = 1 << 20

// Checksum is what the SHA-256 of a bundle must be.
type Checksum struct {
	// SHA256 in hexadecimal; empty when an image's digest stands for it.
	SHA256 string
	// Origin says why it is believed: guestcluster.OriginSpec, OriginUnsigned, or
	// the fingerprint of the key that signed the list.
	Origin string
}

// Checksum is the one that was given, or the list's. A list beside which there
// is a signed one is not read.
func (m *Mirror) Checksum(ctx context.Context) (Checksum, error) {
	if m.Source.SHA256 != "" {
		return Checksum{m.Source.SHA256, guestcluster.OriginSpec}, nil
	}
	if m.Source.image() {
		return m.digest()
	}
	list, err := m.chooseList(ctx)
	if err != nil {
		return Checksum{}, err
	}
	origin := guestcluster.OriginUnsigned
	switch {
	case list.signed != nil:
		if list.text, origin, err = m.verify(list.signed); err != nil {
			return Checksum{}, unverified(list.url, err)
		}
		fmt.Fprintf(m.Progress, "%s is signed with key %s\n", list.url, origin)
	case list.foreignHost != "":
		return Checksum{}, step.UserError("%s is not signed, so its redirect to host %s is not allowed: set the bundle's sha256, or a sha256URL on that host", list.url, list.foreignHost)
	default:
		fmt.Fprintf(m.Progress, "%s is not signed: only sha256 protects against an untrusted mirror\n", list.url)
	}
	sum, err := find(list.text, list.url, m.Source.fileName())
	return Checksum{sum, origin}, err
}

// checksumList is a downloaded list whose signature, if any, is not verified yet.
type checksumList struct {
	url, text string
	signed    *clearsign.Block
	// foreignHost took part in sending it, although the Source does not name it.
	foreignHost string
}

// chooseList reads the signed list, or the plain one if a user's server has none. Each try starts with the signed
// list, because an outage that has just ended may have hidden it.
func (m *Mirror) chooseList(ctx context.Context) (list checksumList, err error) {
	tries := 0
	err = step.Retry(ctx, m.Pause, m.Progress, func(ctx context.Context) (err error) {
		list, err = m.tryLists(ctx)
		return bounded(&tries, err)
	})
	return list, err
}

func (m *Mirror) tryLists(ctx context.Context) (checksumList, error) {
	list, err := m.readList(ctx, signatureOf(m.Source.listURL()), checksumList.isSigned)
	_, wrong := errors.AsType[wrongResponse](err)
	refused, required := step.ExitCode(err) == step.ExitUser, m.Source.needsSignature()
	switch {
	case required && refused:
		return list, step.UserError("the public mirror's signed list of checksums cannot be read (%w): set the bundle's sha256", err)
	case required, !wrong && !refused:
		return list, err
	}
	return m.readList(ctx, m.Source.listURL(), func(plain checksumList) bool {
		return plain.isSigned() || isList(plain.text, m.Source.fileName())
	})
}

func (l checksumList) isSigned() bool { return l.signed != nil }

// digest leaves the checksum to that of the image, which binds the bundle: its
// author gave it, or the registry tells it for a tag.
func (m *Mirror) digest() (Checksum, error) {
	ref, err := parseImage(m.Source.URL())
	if err != nil {
		return Checksum{}, step.UserError("bundle-url: %w", err)
	}
	if _, pinned := ref.(name.Digest); pinned {
		return Checksum{Origin: guestcluster.OriginSpec}, nil
	}
	if !m.Source.publicImage() {
		fmt.Fprintf(m.Progress, "tags can be moved: only a trusted signature, sha256, or a digest in place of tag %s, protects against an untrusted registry\n", ref.Identifier())
	}
	return Checksum{Origin: guestcluster.OriginUnsigned}, nil
}

// readList requests a list once. Content that is not the expected kind of list is a wrongResponse.
func (m *Mirror) readList(ctx context.Context, url string, expected func(checksumList) bool) (checksumList, error) {
	list := checksumList{url: url}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	response, err := m.get(ctx, url, 0, "")
	if err != nil {
		return list, err
	}
	body := watch(response.Body, cancel, m.Now)
	defer body.close()
	content, err := io.ReadAll(io.LimitReader(body, maxList+1))
	if err != nil {
		return list, fmt.Errorf("%s: download interrupted: %w", url, err)
	}
	if len(content) > maxList && !isPage(content) {
		return list, step.UserError("%s: larger than %d bytes: not a list of checksums", url, maxList)
	}
	content = savedtext.Normalize(content)
	list.text, list.foreignHost = string(content), m.foreignHost(response)
	list.signed, _ = clearsign.Decode(content)
	if !expected(list) {
		return list, sentInstead(url, response, content, "the list of checksums")
	}
	return list, nil
}

// foreignHost returns a host among a response's redirects that the Source does not allow.
func (m *Mirror) foreignHost(response *http.Response) string {
	for ; response != nil; response = response.Request.Response {
		if host := response.Request.URL.Hostname(); !m.Source.allows(host) {
			return host
		}
	}
	return ""
}

// bounded makes the last try's error final.
func bounded(tries *int, err error) error {
	if errors.Is(err, step.ErrAgain) {
		return err
	}
	if *tries++; err != nil && !step.Final(err) && *tries >= maxTries {
		return step.InfraError("gave up after %d tries: %w", maxTries, err)
	}
	return err
}

// Mismatch says that a bundle is not the one that its publisher made.
func Mismatch(url, got, want string) error {
	return step.UserError("checksum of %s is %s, not %s: the bundle was damaged or replaced; the download was discarded", url, got, want)
}

// size prints a number of bytes for people.
func size(n int64) string {
	switch {
	case n >= 1<<30:
		return fmt.Sprintf("%.1f GiB", float64(n)/(1<<30))
	case n >= 1<<20:
		return fmt.Sprintf("%.1f MiB", float64(n)/(1<<20))
	}
	return fmt.Sprintf("%d bytes", n)
}
