package cli

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/term"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"opdev.io/guestcluster/internal/cli/recovery"
	"opdev.io/guestcluster/pkg/plan"
)

type recoverOptions struct {
	*options
	request                     recovery.Request
	confirmed                   []string
	selector                    string
	allNamespaces, dryRun, wait bool
	timeout                     durationFlag
	output                      outputFormat
}

func newRecoverCommand(o *options) *cobra.Command {
	r := &recoverOptions{options: o, timeout: durationFlag{30 * time.Minute}}
	command := &cobra.Command{
		Use:   "recover (HOST... | --all)",
		Short: "Show why hosts are out of service, and return them to it",
		Long: `Show why hosts are Quarantined or Unavailable, repeat their reset or check, and wait for
the result. HOST is the name or the address of a Host, or NAMESPACE/NAME. A named host that
is Available, but not suitable for every role, is checked again too.

--accept and --force-reset need named hosts and a confirmation: type yes, or pass the IDs
that --dry-run prints to --confirm. A host whose differences change meanwhile stays Quarantined.

The exit status is 1 if a host is left out of service. --all skips paused and drained hosts.`,
		Example: `  # After repairing the hosts
  kubectl guestcluster recover --all -n clusters

  # Keep the differences of two hosts
  kubectl guestcluster recover 192.0.2.10 192.0.2.11 -n clusters --accept

  # In a script: keep only the differences that a dry run showed
  kubectl guestcluster recover 192.0.2.10 -n clusters --accept --confirm 5f0c2e81b7d94a36`,
		ValidArgsFunction: o.completeNames("hosts"),
		RunE: func(command *cobra.Command, args []string) error {
			if err := r.validate(args); err != nil {
				return usageError(command, err)
			}
			return r.run(command.Context(), args)
		},
	}
	flags := command.Flags()
	flags.BoolVar(&r.request.All, "all", false, "Retry every Quarantined and Unavailable host of the namespace")
	flags.BoolVarP(&r.allNamespaces, "all-namespaces", "A", false, "With --all, retry the hosts of all namespaces")
	flags.BoolVar(&r.request.Accept, "accept", false, "Keep the differences that are shown, or accept a reinstalled host")
	flags.BoolVar(&r.request.ForceReset, "force-reset", false, "Destroy a cluster that Guestcluster installed and no consumer released")
	flags.StringSliceVar(&r.request.Fingerprints, "accept-host-key", nil, "Pin a changed host key that has one of these `fingerprints`")
	flags.StringSliceVar(&r.confirmed, "confirm", nil, "Confirm these `IDs` instead of asking")
	flags.BoolVar(&r.dryRun, "dry-run", false, "Show the causes and actions, and change nothing")
	flags.BoolVar(&r.wait, "wait", true, "Wait for the resets and checks")
	flags.Var(&r.timeout, "timeout", "How long to wait; the resets and checks continue afterwards")
	completeFlag(command, "accept-host-key", cobra.NoFileCompletions)
	completeFlag(command, "confirm", cobra.NoFileCompletions)
	r.output.addFlag(command)
	return command
}

func (r *recoverOptions) validate(args []string) error {
	var modes []string
	if r.request.Accept {
		modes = append(modes, "--accept")
	}
	if r.request.ForceReset {
		modes = append(modes, "--force-reset")
	}
	if len(r.request.Fingerprints) > 0 {
		modes = append(modes, "--accept-host-key")
	}
	switch {
	case len(modes) > 1:
		return fmt.Errorf("use %s one after the other", strings.Join(modes, " and "))
	case len(modes) > 0 && (r.request.All || len(args) == 0):
		return fmt.Errorf("%s needs the names of the hosts; --all only retries", modes[0])
	case r.request.All == (len(args) > 0):
		return errors.New("name the hosts, or use --all")
	case r.allNamespaces && !r.request.All:
		return errors.New("--all-namespaces needs --all; name a host of another namespace as NAMESPACE/NAME")
	case len(r.confirmed) > 0 && !r.request.Accept && !r.request.ForceReset:
		return errors.New("--confirm needs --accept or --force-reset")
	}
	for _, fingerprint := range r.request.Fingerprints {
		if !strings.HasPrefix(fingerprint, "SHA256:") {
			return fmt.Errorf("--accept-host-key: %q is not a fingerprint; give the SHA256:... that ssh-keygen -lf prints for the key on the host", fingerprint)
		}
	}
	return nil
}

// recoverer is one run of the command.
type recoverer struct {
	*recoverOptions
	*session
	cases []*hostCase
}

// hostCase is a host and what is done with it.
type hostCase struct {
	recovery.Facts
	recovery.Decision
}

func (r *recoverOptions) run(ctx context.Context, args []string) error {
	s, err := r.session()
	if err != nil {
		return err
	}
	return (&recoverer{recoverOptions: r, session: s}).recoverHosts(ctx, args)
}

func (r *recoverer) recoverHosts(ctx context.Context, args []string) error {
	if err := r.load(ctx, args); err != nil {
		return err
	}
	unconfirmed := r.where(func(c *hostCase) bool { return c.Confirm != "" && len(r.confirmed) == 0 })
	// A question is about what the user sees, so that goes to the terminal even if stdout does not.
	if len(unconfirmed) > 0 && !r.dryRun && r.interactive() {
		fmt.Fprint(r.ErrOut, report(r.cases).Text(r.namespace))
		if err := r.ask(ctx, unconfirmed); err != nil {
			return err
		}
		unconfirmed = nil
	} else {
		r.show(r.cases)
	}
	if len(unconfirmed) > 0 {
		r.printf("\nTo confirm this without a question, run:\n  %s", r.confirmCommand(unconfirmed))
	}
	switch {
	case r.dryRun:
		if !r.request.Accept {
			r.advise(r.cases)
		}
		r.printf("Dry run: nothing was changed.")
		return r.finish(nil)
	case len(unconfirmed) > 0:
		return r.finish(errors.New("nothing was changed: a confirmation needs a terminal or --confirm"))
	}
	err := r.apply(ctx)
	if err == nil && r.wait {
		err = r.await(ctx)
	}
	return r.finish(err)
}

func (r *recoverer) where(keep func(*hostCase) bool) []*hostCase {
	return slices.DeleteFunc(slices.Clone(r.cases), func(c *hostCase) bool { return !keep(c) })
}

func (r *recoverer) decide(f recovery.Facts) recovery.Decision {
	d := recovery.Decide(f, r.request)
	if d.Confirm != "" && len(r.confirmed) > 0 && !slices.Contains(r.confirmed, d.Confirm) {
		return recovery.Refuse("this is not what --confirm names; review it, and add " + d.Confirm)
	}
	return d
}

func report(cases []*hostCase) recovery.Report {
	report := recovery.Report{Hosts: []recovery.Host{}}
	for _, c := range cases {
		report.Hosts = append(report.Hosts, recovery.Row(c.Facts, c.Decision))
	}
	return report
}

// show prints text. With --output, finish prints everything at once.
func (r *recoverer) show(cases []*hostCase) {
	if r.output == "" {
		fmt.Fprint(r.Out, report(cases).Text(r.namespace))
	}
}

// advise names the ways out for hosts that have differences.
func (r *recoverer) advise(cases []*hostCase) {
	cases = slices.DeleteFunc(slices.Clone(cases), func(c *hostCase) bool { return c.DifferencesID() == "" })
	if len(cases) == 0 {
		return
	}
	r.printf("\nUndo the differences, or list harmless ones in spec.reset.ignoreDifferences of the inventory, and run recover without --accept.")
	if slices.ContainsFunc(cases, func(c *hostCase) bool { return !plan.MayReboot(c.Inventory) }) {
		r.printf("If a reboot would remove them, set spec.reset.reboot: OnDifference there.")
	}
	r.printf("To keep them, run:\n  %s", r.command(cases, "--accept"))
}

func (r *recoverer) interactive() bool {
	in, readsFile := r.In.(*os.File)
	out, writesFile := unfiltered(r.ErrOut).(*os.File)
	return readsFile && writesFile && term.IsTerminal(int(in.Fd())) && term.IsTerminal(int(out.Fd()))
}

func (r *recoverer) ask(ctx context.Context, cases []*hostCase) error {
	// A dry run of the patch finds a missing permission before the question.
	if err := r.patchHost(ctx, cases[0], true); err != nil && !apierrors.IsConflict(err) {
		return err
	}
	question := "Accept what is shown for"
	if r.request.ForceReset {
		question = "Destroy the cluster on"
	}
	fmt.Fprintf(r.ErrOut, "\n%s %s? Type yes to continue: ", question, strings.Join(r.names(cases), ", "))
	answer, _ := bufio.NewReader(r.In).ReadString('\n') // the end of input is no confirmation
	if !strings.EqualFold(strings.TrimSpace(answer), "yes") {
		return errors.New("not confirmed: nothing was changed")
	}
	return nil
}

func (r *recoverer) name(c *hostCase) string {
	return strings.TrimPrefix(c.Host.Namespace+"/"+c.Host.Name, r.namespace+"/")
}

func (r *recoverer) names(cases []*hostCase) (names []string) {
	for _, c := range cases {
		names = append(names, r.name(c))
	}
	return names
}

// command is a command line for the user to copy.
func (r *recoverer) command(cases []*hostCase, flags string) string {
	return fmt.Sprintf("%s recover -n %s %s %s", displayName, r.namespace, strings.Join(r.names(cases), " "), flags)
}

func (r *recoverer) confirmCommand(cases []*hostCase) string {
	var ids []string
	for _, c := range cases {
		if !slices.Contains(ids, c.Confirm) {
			ids = append(ids, c.Confirm)
		}
	}
	mode := "--accept"
	if r.request.ForceReset {
		mode = "--force-reset"
	}
	return r.command(cases, mode+" --confirm "+strings.Join(ids, ","))
}

// finish prints the structured output, and fails if a host is left out of service.
func (r *recoverer) finish(err error) error {
	if r.output != "" {
		err = cmp.Or(err, printStructured(r.Out, r.output, report(r.cases)))
	}
	if failed := r.where(func(c *hostCase) bool { return c.Refused }); err == nil && len(failed) > 0 {
		return fmt.Errorf("not %s: %s", r.request.Change.Goal(), strings.Join(r.names(failed), ", "))
	}
	return err
}
