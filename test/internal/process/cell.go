//go:build linux

package process

import (
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"
)

// apiAddress is the API server's in every cell.
const apiAddress = "127.0.0.1:6443"

// cell is a network with nothing but loopback, where some addresses lead to
// the outside and every name is 127.0.0.1.
type cell struct {
	name, dir string
	// forwards maps addresses inside to addresses outside.
	forwards map[string]string

	listeners []io.Closer
}

// enter puts the calling thread into the cell; it cannot come back. Sockets
// belong to the network in which they are made, not to the thread.
func (c *cell) enter() error {
	if err := unix.Unshare(unix.CLONE_NEWNET | unix.CLONE_NEWNS | unix.CLONE_NEWUTS); err != nil {
		return fmt.Errorf("make namespaces: %w (this needs root)", err)
	}
	if err := unix.Sethostname([]byte(c.name)); err != nil {
		return fmt.Errorf("set the host name: %w", err)
	}
	if err := c.nameServer(); err != nil {
		return err
	}
	if err := loopbackUp(); err != nil {
		return fmt.Errorf("bring up loopback: %w", err)
	}
	for inside, outside := range c.forwards {
		l, err := net.Listen("tcp", inside)
		if err != nil {
			return err
		}
		c.listeners = append(c.listeners, l)
		go forward(l, outside)
	}
	names, err := net.ListenPacket("udp", "127.0.0.1:53")
	if err != nil {
		return err
	}
	c.listeners = append(c.listeners, names)
	go answerNames(names)
	return nil
}

// nameServer makes the thread's resolv.conf name the cell's own.
func (c *cell) nameServer() error {
	file := filepath.Join(c.dir, "resolv.conf")
	if err := os.WriteFile(file, []byte("nameserver 127.0.0.1\n"), 0o644); err != nil {
		return err
	}
	if err := unix.Mount("none", "/", "", unix.MS_REC|unix.MS_PRIVATE, ""); err != nil {
		return fmt.Errorf("keep mounts to the cell: %w", err)
	}
	if err := unix.Mount(file, "/etc/resolv.conf", "", unix.MS_BIND, ""); err != nil {
		return fmt.Errorf("mount resolv.conf: %w", err)
	}
	return nil
}

func (c *cell) close() {
	for _, l := range c.listeners {
		_ = l.Close()
	}
}

func loopbackUp() error {
	fd, err := unix.Socket(unix.AF_INET, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return err
	}
	defer unix.Close(fd)
	lo, err := unix.NewIfreq("lo")
	if err != nil {
		return err
	}
	lo.SetUint16(unix.IFF_UP)
	return unix.IoctlIfreq(fd, unix.SIOCSIFFLAGS, lo)
}

func forward(l net.Listener, to string) {
	for {
		inside, err := l.Accept()
		if err != nil {
			return
		}
		go func() {
			defer inside.Close()
			outside, err := new(net.Dialer).DialContext(context.Background(), "tcp", to)
			if err != nil {
				return
			}
			defer outside.Close()
			go func() {
				_, _ = io.Copy(outside, inside)
				_ = outside.Close()
			}()
			_, _ = io.Copy(inside, outside)
		}()
	}
}

const (
	dnsHeader = 12
	dnsTypeA  = 1
)

// answerNames answers every question for an IPv4 address with 127.0.0.1 and
// every other one with nothing.
func answerNames(l net.PacketConn) {
	query := make([]byte, 1500)
	for {
		n, from, err := l.ReadFrom(query)
		if err != nil {
			return
		}
		end := dnsHeader
		for end < n && query[end] != 0 {
			end += int(query[end]) + 1
		}
		if end += 5; end > n { // the root label, type and class
			continue
		}
		reply := append([]byte{query[0], query[1], 0x81, 0x80, 0, 1, 0, 0, 0, 0, 0, 0}, query[dnsHeader:end]...)
		if binary.BigEndian.Uint16(query[end-4:]) == dnsTypeA {
			reply[7] = 1
			reply = append(reply, 0xc0, dnsHeader, 0, dnsTypeA, 0, 1, 0, 0, 0, 60, 0, 4, 127, 0, 0, 1)
		}
		_, _ = l.WriteTo(reply, from)
	}
}
