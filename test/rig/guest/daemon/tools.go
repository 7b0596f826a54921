//go:build linux

package daemon

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"
)

const (
	lookupTimeout = 5 * time.Second
	journalLines  = 10000
)

// blkid finds the xfs file systems among the disk's partitions.
func blkid(args []string) int {
	want := ""
	for i, arg := range args {
		if arg == "-t" && i+1 < len(args) {
			_, want, _ = strings.Cut(args[i+1], "=")
		}
	}
	if want != "" && want != "xfs" {
		return 2
	}
	const device = "/dev/vda4"
	if slices.Contains(args, "device") {
		fmt.Println(device)
	} else {
		fmt.Printf("%s: LABEL=\"root\" TYPE=\"xfs\" PARTLABEL=\"root\"\n", device)
	}
	return 0
}

// lookUp is host: addresses of a name, by resolv.conf only.
func lookUp(args []string) int { return lookUpWith(&net.Resolver{PreferGo: true}, args) }

// lookUpWith also asks for AAAA and MX records unless -t selects a type. As the real program does, it then prints
// the addresses, and still fails if a server refuses one of those queries or does not answer it.
func lookUpWith(resolver *net.Resolver, args []string) int {
	name := ""
	for i := 0; i < len(args); i++ {
		if slices.Contains([]string{"-R", "-W", "-t", "-N"}, args[i]) {
			i++
		} else if !strings.HasPrefix(args[i], "-") && name == "" {
			name = args[i]
		}
	}
	if name == "" {
		fmt.Fprintln(os.Stderr, "Usage: host name")
		return 1
	}
	ctx, cancel := context.WithTimeout(context.Background(), lookupTimeout)
	defer cancel()
	addresses, err := resolver.LookupIP(ctx, "ip4", name)
	if err != nil {
		var failure *net.DNSError
		if errors.As(err, &failure) && failure.IsNotFound {
			fmt.Printf("Host %s not found: 3(NXDOMAIN)\n", name)
			return 1
		}
		fmt.Println(";; connection timed out; no servers could be reached")
		return 1
	}
	for _, address := range addresses {
		fmt.Printf("%s has address %s\n", name, address)
	}
	if slices.Contains(args, "-t") {
		return 0
	}
	_, ipv6Err := resolver.LookupIP(ctx, "ip6", name+".")
	_, mailErr := resolver.LookupMX(ctx, name+".")
	for _, err := range []error{ipv6Err, mailErr} {
		failure, failed := errors.AsType[*net.DNSError](err)
		if failed && !failure.IsNotFound {
			fmt.Printf("Host %s not found: %s\n", name, failure.Err)
			return 1
		}
	}
	return 0
}

// journal prints the end of the logs of units, and of static pods by name.
func journal(args []string) int {
	lines := journalLines
	var names []string
	for i := 0; i < len(args); i++ {
		value := func() string {
			if i+1 < len(args) {
				i++
				return args[i]
			}
			return ""
		}
		switch arg := args[i]; {
		case arg == "-n" || arg == "--lines":
			lines, _ = strconv.Atoi(value())
		case arg == "-u" || arg == "--unit":
			names = append(names, value())
		case strings.HasPrefix(arg, "-n"):
			lines, _ = strconv.Atoi(arg[2:])
		case strings.HasPrefix(arg, "--unit="):
			names = append(names, strings.TrimPrefix(arg, "--unit="))
		case strings.HasPrefix(arg, "--lines="):
			lines, _ = strconv.Atoi(strings.TrimPrefix(arg, "--lines="))
		}
	}
	if len(names) == 0 {
		files, _ := filepath.Glob("/var/log/units/*.log")
		for _, file := range files {
			names = append(names, strings.TrimSuffix(filepath.Base(file), ".log"))
		}
	}
	for _, name := range names {
		if filepath.Ext(name) == "" {
			name += ".service"
		}
		text, err := tail("/var/log/units/"+name+".log", lines)
		if err != nil || text == "" {
			text = "-- No entries --\n"
		}
		fmt.Print(text)
	}
	return 0
}

// tail returns the last lines of a file.
func tail(file string, lines int) (string, error) {
	data, err := os.ReadFile(file)
	if err != nil {
		return "", err
	}
	all := bytes.SplitAfter(data, []byte("\n"))
	return string(bytes.Join(all[max(0, len(all)-1-lines):], nil)), nil
}
