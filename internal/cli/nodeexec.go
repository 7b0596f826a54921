package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"opdev.io/guestcluster/internal/base/nodeaccess"
	"opdev.io/guestcluster/internal/cli/cmdutil"
	"opdev.io/guestcluster/internal/cli/session"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

const nodeExecHelp = `Run a command as root on a node of a leased cluster of type pod or host, as docker exec
does on a node of kind. Flags go before NODE.

NODE is the name of a Node, or the name that kind would give it, such as
kind-control-plane or kind-worker2. Inside the command of run, you can omit --lease.

The command may restart the kubelet or containerd. If it leaves one of them stopped,
only a user who may exec in the node pods of a pool of type pod can reach the node again.
Ctrl-C, SIGTERM and SIGHUP reach the command, which is killed 10 seconds later.

The exit status is the command's, or:
  125    the command was not started, or its result is unknown or incomplete
  126    the command cannot be executed, or its directory does not exist
  127    the command was not found
  128+N  signal N ended the command or the wait for the node`

const nodeExecExamples = `  # Restart containerd on a node of the lease pods
  kubectl guestcluster node-exec --lease ci/pods worker-1 systemctl restart containerd

  # Inside run: write a file, with kind's name of the node
  kubectl guestcluster node-exec -i kind-control-plane cp /dev/stdin /etc/example.conf <example.conf

  # Open a shell
  kubectl guestcluster node-exec --lease ci/pods -it control-plane bash`

const nodeExecGrace = 10 * time.Second

var errNodeExecOpenShift = errors.New("node-exec does not support OpenShift (types crc and hcp): use oc --kubeconfig LEASE_KUBECONFIG debug node/NODE")

type nodeExecFlags struct {
	lease, dir       string
	env              []string
	interactive, tty bool
	// ofRun is true if lease comes from the variables of run.
	ofRun bool
}

func newNodeExecCommand(o *cmdutil.Options) *cobra.Command {
	var f nodeExecFlags
	command := &cobra.Command{
		Use:               "node-exec [--lease LEASE] [flags] NODE COMMAND [ARG...]",
		Short:             "Run a command as root on a node of a leased cluster",
		Long:              nodeExecHelp,
		Example:           nodeExecExamples,
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(command *cobra.Command, args []string) error {
			node, onNode, err := f.parse(args)
			if err != nil {
				return &cmdutil.ExitError{Code: cmdutil.ExitRunFailed, Err: cmdutil.UsageError(command, err)}
			}
			return nodeExecExit(f.run(command.Context(), o, node, onNode))
		},
	}
	command.SetFlagErrorFunc(func(command *cobra.Command, err error) error {
		return &cmdutil.ExitError{Code: cmdutil.ExitRunFailed, Err: cmdutil.FlagError(command, err)}
	})
	flags := command.Flags()
	flags.SetInterspersed(false)
	flags.StringVar(&f.lease, "lease", "", "The lease, as NAME or NAMESPACE/NAME (default: that of the enclosing run)")
	flags.BoolVarP(&f.interactive, "interactive", "i", false, "Pass standard input to the command")
	flags.BoolVarP(&f.tty, "tty", "t", false, "Give the command a terminal")
	flags.StringArrayVarP(&f.env, "env", "e", nil, "Set a `variable`, as NAME=VALUE or as NAME for its value here; may be repeated")
	flags.StringVarP(&f.dir, "workdir", "w", "", "Run the command in this `directory` of the node (default: /)")
	cmdutil.CompleteFlag(command, "lease", o.CompleteNames("clusterleases"))
	return command
}

func (f *nodeExecFlags) parse(args []string) (node string, command nodeaccess.Command, err error) {
	if len(args) > 1 && args[1] == "--" {
		args = append([]string{args[0]}, args[2:]...)
	}
	if name := os.Getenv("GUESTCLUSTER_LEASE"); name != "" && f.lease == "" {
		f.lease, f.ofRun = path.Join(os.Getenv("GUESTCLUSTER_NAMESPACE"), name), true
	}
	switch {
	case len(args) < 2:
		return "", command, errors.New("expected the name of a node and a command")
	case strings.HasPrefix(args[1], "-"):
		return "", command, fmt.Errorf("%s is not a command: write flags before the node", args[1])
	case f.lease == "":
		return "", command, errors.New("name the lease with --lease, or use node-exec inside run")
	case f.dir != "" && !path.IsAbs(f.dir):
		return "", command, fmt.Errorf("--workdir %q is not an absolute path", f.dir)
	}
	command = nodeaccess.Command{Args: args[1:], Dir: f.dir, Grace: nodeExecGrace}
	for _, variable := range f.env {
		name, _, assigned := strings.Cut(variable, "=")
		switch value, set := os.LookupEnv(name); {
		case name == "":
			return "", command, errors.New("--env needs a name: write NAME=VALUE or NAME")
		case assigned:
			command.Env = append(command.Env, variable)
		case set:
			command.Env = append(command.Env, name+"="+value)
		}
	}
	return args[0], command, nil
}

func (f *nodeExecFlags) run(ctx context.Context, o *cmdutil.Options, node string, command nodeaccess.Command) (status int, err error) {
	command.Stdout, command.Stderr = cmdutil.Unfiltered(o.Out), cmdutil.Unfiltered(o.ErrOut)
	if f.interactive {
		command.Stdin = o.In
	}
	if f.tty {
		if command.Terminal, err = newNodeTerminal(command.Stdin, command.Stdout); err != nil {
			return 0, err
		}
	}
	if f.ofRun { // which can have several clusters
		if err := o.Inherit(); err != nil {
			return 0, err
		}
		f.lease = cmp.Or(o.Enclosing.LeaseOfNode(node), f.lease)
	}
	s, lease, err := session.ForBoundLease(ctx, o, f.lease)
	if err != nil {
		return 0, err
	}
	if session.RefuseOpenShift(v1alpha1.ClusterType(lease.Status.Topology)) != nil {
		return 0, errNodeExecOpenShift
	}
	ctx, signals, stop := cmdutil.TrapSignals(ctx)
	defer stop()
	access, err := s.Credentials(ctx, lease)
	if err != nil {
		return 0, cmdutil.OrInterrupt(ctx, err)
	}
	kubeconfig, stopForwarding := s.ForwardUntilStopped(ctx, lease, access.Kubeconfig)
	defer stopForwarding()
	cluster, err := nodeaccess.Connect(kubeconfig)
	if err != nil {
		return 0, err
	}
	cluster.Pods = s.NodePods(lease)
	cluster.Notify, command.Signals = func(text string) { s.Printf("%s", text) }, signals
	nodes, err := cluster.Nodes(ctx, []string{node})
	if err != nil {
		return 0, cmdutil.OrInterrupt(ctx, err)
	}
	if status, err = cluster.Exec(ctx, nodes[0], command); err != nil {
		err = fmt.Errorf("node %s: %w", nodes[0].Name, err)
	}
	return status, cmdutil.OrInterrupt(ctx, err)
}

func nodeExecExit(status int, err error) error {
	_, interrupted := errors.AsType[*cmdutil.ExitError](err)
	switch {
	case interrupted:
		return err
	case errors.Is(err, syscall.EPIPE):
		return &cmdutil.ExitError{Code: cmdutil.ExitSignalBase + int(syscall.SIGPIPE)}
	case errors.Is(err, nodeaccess.ErrOpenShift):
		return &cmdutil.ExitError{Code: cmdutil.ExitRunFailed, Err: errNodeExecOpenShift}
	case err != nil:
		return &cmdutil.ExitError{Code: cmdutil.ExitRunFailed, Err: err}
	case status != 0:
		return &cmdutil.ExitError{Code: status}
	}
	return nil
}
