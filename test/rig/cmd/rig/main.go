//go:build linux

package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"net/http"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"

	"opdev.io/guestcluster/test/rig/builds"
	"opdev.io/guestcluster/test/rig/confine"
	"opdev.io/guestcluster/test/rig/docker"
	"opdev.io/guestcluster/test/rig/hosts/boot"
	"opdev.io/guestcluster/test/rig/images"
	"opdev.io/guestcluster/test/rig/standins"
	"opdev.io/guestcluster/test/rig/standins/hypershift"
	"opdev.io/guestcluster/test/rig/standins/kubevirt"
	"opdev.io/guestcluster/test/rig/standins/volumes"
)

const usage = `usage: rig COMMAND

  up [--kubevirt real]        build what is missing, start what does not run;
                              virtual machines are played, or KubeVirt runs them
     [--tekton VERSION]       a Tekton release in place of the one in go.mod
     [--openshift no]         without OpenShift's CRDs, router and SCC admission
     [--demo TOPOLOGY]        with the node image, test hosts or bundle, as that demo needs
     [--replace]              first delete a rig that runs another Kubernetes than KUBERNETES_PROGRAMS selects
  openshift yes|no            switch a running rig
  down [--keep-state]         stop everything; remove the state unless kept
  status                      show what runs, and the names to use
  exec -- COMMAND...          run a command inside the rig
  build                       build the third-party programs only
  bundle VERSION...           make further CRC bundles and put them on the mirror
  hosts prepare               build and serve what test hosts need
  hosts up|cut|wipe N...      boot test hosts (10 to 99), cut their power, delete their disks
  hosts up N:VARIANT,...      boot a new host with uutils, firewalld, two-cards, second-subnet or source-check, or as a vm
  hosts exec N... -- COMMAND...  run a command on test hosts as root
  pods build|prepare          build the stand-in for kindest/node, also serve it
  guests FOLDER               also serve the Kubernetes programs in FOLDER to test hosts, and as a node image
  tekton FILE                 write the manifests of Tekton with its resolvers, for a leased cluster
  docker up|down              start a new Docker for kind beside the rig, remove it with its containers and images
  docker exec -- COMMAND...   run a command in Docker's network, with docker, kind, kubectl and ko
  capi prepare|up|down        build Cluster API and clusterctl, also install it, remove it
  olm prepare|up|down         build the Operator Lifecycle Manager and opm, also install it, remove it with all operators
  olm publish                 serve what examples/operator downloads: OLM's release, operator-sdk and the bundle
  node                        instead of up: only containerd and a kubelet with one pod; test hosts can boot
  controlplane up|down --dir D  an API server alone, on loopback`

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := run(ctx, os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "rig:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, args []string) error {
	if len(args) == 0 {
		return errors.New(usage)
	}
	switch command, rest := args[0], args[1:]; command {
	case "init":
		return confine.State(rest[0]).Init(apiAddress)
	case "serve-registry":
		return serveRegistry(ctx, rest[0])
	case "serve-standins":
		return serveStandins(ctx, confine.State(rest[0]), rest[1], rest[2] == "true")
	case "serve-mirror":
		return serveMirror(ctx, confine.State(rest[0]))
	case "serve-downloads":
		return serveDownloads(ctx, confine.State(rest[0]))
	case "serve-docker-site":
		return docker.Engine{State: confine.State(rest[0])}.ServeSite(ctx, rest[1])
	case "serve-host":
		return runHostProcess(ctx, rest, boot.Serve)
	case "init-host":
		return runHostProcess(ctx, rest, boot.Init)
	case "controlplane":
		return controlPlaneAlone(ctx, rest)
	default:
		return runOnRig(ctx, command, rest)
	}
}

func runOnRig(ctx context.Context, command string, args []string) error {
	r, err := newRig()
	if err != nil {
		return err
	}
	switch command {
	case "up":
		return r.upCommand(ctx, args)
	case "openshift":
		return r.switchOpenShift(ctx, strings.Join(args, " "))
	case "build":
		return r.startBuilds(ctx, order, nil, nil).wait(ctx)
	case "node":
		return r.nodeAlone(ctx)
	case "bundle":
		return r.bundles(ctx, args)
	case "hosts":
		return r.hosts(ctx, args)
	case "pods":
		return r.pods(ctx, args)
	case "guests":
		return r.guests(ctx, args)
	case "tekton":
		return r.writeTekton(ctx, args)
	case "docker":
		return r.docker(ctx, args)
	case "capi":
		return r.clusterAPI(ctx, args)
	case "olm":
		return r.olm(ctx, args)
	case "status":
		return r.status(ctx)
	case "down":
		flags := flag.NewFlagSet("down", flag.ContinueOnError)
		keep := flags.Bool("keep-state", false, "keep etcd, images and volumes for the next up")
		if err := flags.Parse(args); err != nil {
			return err
		}
		return r.down(*keep)
	case "exec":
		if i := slices.Index(args, "--"); i >= 0 {
			args = args[i+1:]
		}
		if len(args) == 0 {
			return errors.New("exec needs a command: rig exec -- kubectl get nodes")
		}
		return r.exec(args)
	}
	return fmt.Errorf("unknown command %q\n%s", command, usage)
}

func (r *rig) upCommand(ctx context.Context, args []string) error {
	flags := flag.NewFlagSet("up", flag.ContinueOnError)
	kubevirt := flags.String("kubevirt", "", "real, or played (the default); what runs stays")
	openshift := flags.String("openshift", "", "yes or no; the default is the current mode, at first yes")
	tekton := flags.String("tekton", "", "a release such as v1.3.1, or go.mod (the default)")
	demo := flags.String("demo", "", "a topology; the default prepares the bundle and no nodes")
	replace := flags.Bool("replace", false, "delete a rig that runs another Kubernetes")
	if err := flags.Parse(args); err != nil {
		return err
	}
	with, err := r.partsFor(*demo)
	if err != nil {
		return err
	}
	err = r.chooseKubernetes(ctx, os.Getenv(builds.KubernetesVariable), *replace)
	if err != nil {
		return err
	}
	if err := r.choose(*kubevirt); err != nil {
		return err
	}
	if err := r.chooseTekton(ctx, *tekton); err != nil {
		return err
	}
	if err := r.chooseOpenShift(ctx, *openshift); err != nil {
		return err
	}
	return r.up(ctx, with)
}

func serveStandins(ctx context.Context, state confine.State, kubeVirt string, plain bool) error {
	return standins.Run(ctx, standins.Options{
		Plain:      plain,
		Machines:   kubeVirt != realKubeVirt,
		Kubeconfig: state.Path("kubeconfig-inside"), Identities: state.Path("pki"),
		Volumes: volumes.Place{Dir: state.Path("volumes"), Node: confine.NodeName},
		Images:  kubevirt.Images{Launcher: launcherImage, Pause: pauseImage},
		Hosted:  hypershift.Place{Dir: state.Path("hosted-clusters"), Image: guestImage},
		Domain:  ingressDomain, Listen: confine.NodeIP + ":443", Admission: admissionAddress,
	})
}

func serveRegistry(ctx context.Context, dir string) error {
	handler, err := images.NewRegistry(dir)
	if err != nil {
		return err
	}
	server := &http.Server{Addr: registryAddress, Handler: handler}
	context.AfterFunc(ctx, func() { _ = server.Close() })
	return server.ListenAndServe()
}
