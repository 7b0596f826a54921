//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"

	"opdev.io/guestcluster/test/rig/confine"
	"opdev.io/guestcluster/test/rig/hosts"
)

const hostsUsage = "usage: rig hosts prepare | up N[:VARIANT,...]... | cut N... | wipe N... | exec N... -- COMMAND [ARGS]"

type hostAction = func(hosts.Host, context.Context) error

func (r *rig) hosts(ctx context.Context, args []string) error {
	if slices.Equal(args, []string{"prepare"}) {
		return r.prepareHosts(ctx)
	}
	var argv []string
	if i := slices.Index(args, "--"); i >= 0 {
		args, argv = args[:i], args[i+1:]
	}
	if len(args) < 2 || (args[0] == "exec") != (len(argv) > 0) {
		return errors.New(hostsUsage)
	}
	lab, err := hosts.Connect()
	if err != nil {
		return err
	}
	all, err := parseHosts(lab, args[1:])
	if err != nil {
		return err
	}
	if args[0] == "exec" {
		return execOnHosts(ctx, all, argv)
	}
	action, ok := map[string]hostAction{"up": hosts.Host.Up, "cut": hosts.Host.Cut, "wipe": hosts.Host.Wipe}[args[0]]
	if !ok {
		return fmt.Errorf("unknown command %q\n%s", args[0], hostsUsage)
	}
	return hosts.Each(ctx, all, action)
}

func parseHosts(lab *hosts.Lab, numbers []string) ([]hosts.Host, error) {
	var all []hosts.Host
	for _, argument := range numbers {
		text, names, _ := strings.Cut(argument, ":")
		number, err := strconv.Atoi(text)
		if err != nil || number < hosts.First || number > hosts.Last {
			return nil, fmt.Errorf("%q is not a host number: use %d to %d", text, hosts.First, hosts.Last)
		}
		host := lab.Host(number)
		if host.Variant, err = hosts.ParseVariant(names); err != nil {
			return nil, err
		}
		if i := slices.IndexFunc(all, func(h hosts.Host) bool { return h.Number == number }); i >= 0 {
			all[i].Variant |= host.Variant
		} else {
			all = append(all, host)
		}
	}
	return all, nil
}

func execOnHosts(ctx context.Context, all []hosts.Host, argv []string) (failures error) {
	for _, host := range all {
		cmd := host.Command(ctx, argv...)
		cmd.Stdin, cmd.Stdout, cmd.Stderr = os.Stdin, os.Stdout, os.Stderr
		if err := cmd.Run(); err != nil {
			failures = errors.Join(failures, fmt.Errorf("run %s on %s: %w", argv[0], host.Name(), err))
		}
	}
	return failures
}

// runHostProcess runs one of the rig's own processes for a host; args are the state and the host's number.
func runHostProcess(ctx context.Context, args []string, process func(context.Context, hosts.Host) error) error {
	if len(args) != 2 {
		return errors.New(hostsUsage)
	}
	all, err := parseHosts(&hosts.Lab{State: confine.State(args[0])}, args[1:])
	if err != nil {
		return err
	}
	host, err := all[0].AsCreated()
	if err != nil {
		return err
	}
	return process(ctx, host)
}

// cutHosts stops all running hosts, which deletes their cgroups.
func (r *rig) cutHosts() error {
	lab := &hosts.Lab{State: r.state}
	var running []hosts.Host
	for number := hosts.First; number <= hosts.Last; number++ {
		if host := lab.Host(number); r.state.Has(host.Service()) {
			running = append(running, host)
		}
	}
	return hosts.Each(context.Background(), running, hosts.Host.Cut)
}
