package nodeaccess

import (
	"fmt"
	"io"
	"sync/atomic"
)

// input counts what a command was sent.
type input struct {
	from  io.Reader
	count atomic.Int64
	ended atomic.Bool
}

func (i *input) Read(p []byte) (int, error) {
	n, err := i.from.Read(p)
	i.count.Add(int64(n))
	i.ended.Store(err == io.EOF)
	return n, err
}

// output counts what a command has printed. After a failed write it calls broken, and discards the rest.
type output struct {
	to     io.Writer
	broken func()
	count  atomic.Int64
	err    atomic.Pointer[error]
}

func (o *output) Write(p []byte) (int, error) {
	o.count.Add(int64(len(p)))
	if o.err.Load() == nil {
		if _, err := o.to.Write(p); err != nil {
			o.err.Store(&err)
			o.broken()
		}
	}
	return len(p), nil
}

func (o *output) failure() error {
	if err := o.err.Load(); err != nil {
		return fmt.Errorf("write the command's output: %w", *err)
	}
	return nil
}
