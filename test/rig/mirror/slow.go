//go:build linux

package mirror

import (
	"net/http"
	"time"
)

const (
	slowPiece = 16 << 10
	slowPause = 100 * time.Millisecond
)

// slow waits after every piece.
type slow struct {
	http.ResponseWriter
	request *http.Request
}

func (s *slow) Write(p []byte) (int, error) {
	written := 0
	for written < len(p) {
		n, err := s.ResponseWriter.Write(p[written:min(len(p), written+slowPiece)])
		written += n
		if err != nil {
			return written, err
		}
		if err := http.NewResponseController(s.ResponseWriter).Flush(); err != nil {
			return written, err
		}
		select {
		case <-s.request.Context().Done():
			return written, s.request.Context().Err()
		case <-time.After(slowPause):
		}
	}
	return written, nil
}
