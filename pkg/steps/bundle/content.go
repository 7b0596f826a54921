package bundle

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"strings"
)

const (
	// sniffLength is the number of bytes that http.DetectContentType considers.
	sniffLength = 512
	zstdMagic   = "\x28\xb5\x2f\xfd"
)

// wrongResponse is a response that neither is the requested file nor refuses it, such as a gateway's maintenance
// page. It is retried like a 503, unless the file is optional.
type wrongResponse struct{ error }

func (w wrongResponse) Unwrap() error { return w.error }

// sentInstead reports which host has sent what, given the start of the response's body.
func sentInstead(url string, response *http.Response, head []byte, wanted string) error {
	what := describeContent(head)
	if isCompressedPage(response) {
		what = "a web page"
	}
	return wrongResponse{fmt.Errorf("%s: %s sent %s instead of %s", url, response.Request.URL.Host, what, wanted)}
}

func describeContent(head []byte) string {
	switch {
	case len(head) == 0:
		return "an empty response"
	case isPage(head):
		return "a web page"
	case isText(head):
		return "text"
	}
	return "other data"
}

// isText judges by the content, because some servers label every file as HTML. An empty file counts as text.
func isText(head []byte) bool {
	return !bytes.HasPrefix(head, []byte(zstdMagic)) && strings.HasPrefix(http.DetectContentType(head), "text/")
}

func isPage(head []byte) bool {
	return isText(head) && bytes.HasPrefix(bytes.TrimLeft(head, "\ufeff \t\r\n"), []byte("<"))
}

// isCompressedPage recognizes a page that a bucket stores compressed, and sends in that form to every client.
func isCompressedPage(response *http.Response) bool {
	header := response.Header
	return header.Get("Content-Encoding") == "gzip" && strings.HasPrefix(header.Get("Content-Type"), "text/html")
}

// pageRecorder remembers a web page among a registry's responses, which go-containerregistry would not report.
// It fails no request, because a working registry may answer /v2/ with a page.
type pageRecorder struct {
	http.RoundTripper
	// url is that of the bundle, and page is the error that describes the last page.
	url  string
	page error
}

// RoundTrip implements http.RoundTripper.
func (p *pageRecorder) RoundTrip(request *http.Request) (*http.Response, error) {
	response, err := p.RoundTripper.RoundTrip(request)
	if err == nil && response.StatusCode == http.StatusOK {
		response.Body = &sniffedBody{ReadCloser: response.Body, inspect: func(head []byte) {
			if isPage(head) {
				p.page = sentInstead(p.url, response, head, "a registry's response")
			}
		}}
	}
	return response, err
}

// sniffedBody passes the result of its first Read to inspect.
type sniffedBody struct {
	io.ReadCloser
	inspect func(head []byte)
}

func (s *sniffedBody) Read(p []byte) (int, error) {
	n, err := s.ReadCloser.Read(p)
	if s.inspect != nil {
		s.inspect(p[:n])
		s.inspect = nil
	}
	return n, err
}
