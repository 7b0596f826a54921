package cli

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/validation"

	"opdev.io/guestcluster/internal/base/printable"
	"opdev.io/guestcluster/internal/base/shellword"
	"opdev.io/guestcluster/internal/cli/cmdutil"
	"opdev.io/guestcluster/internal/cli/kind"
	"opdev.io/guestcluster/internal/cli/kindconfig"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// maxPoolName is the CRD's limit.
const maxPoolName = 40

type fromKindFlags struct{ file, image, name string }

func (f *fromKindFlags) addFlags(command *cobra.Command) {
	command.Flags().StringVar(&f.file, "from-kind", "", "Print a pool of type pod for this kind configuration `file`, or - for standard input")
	command.Flags().StringVar(&f.image, "image", "", "Node image for --from-kind, as kind's --image (default: the configuration's, or the quickstart's)")
	command.Flags().StringVar(&f.name, "name", "", "Name of the pool for --from-kind (default: the configuration's, or kind)")
}

// poolManifest is a ClusterPool without a status.
type poolManifest struct {
	metav1.TypeMeta
	Metadata metav1.ObjectMeta        `json:"metadata"`
	Spec     v1alpha1.ClusterPoolSpec `json:"spec"`
}

type manifestList struct {
	metav1.TypeMeta
	Items []json.RawMessage `json:"items"`
}

// printKindPool needs no cluster.
func (s *initOptions) printKindPool(command *cobra.Command) error {
	f, namespace := s.fromKind, *s.Kube.Namespace
	if f.file == "" && command.Flags().Changed("from-kind") {
		return cmdutil.UsageError(command, errors.New("--from-kind needs a file, or - for standard input"))
	}
	if f.file == "" {
		return cmdutil.UsageError(command, errors.New("--image and --name need --from-kind FILE"))
	}
	for _, flag := range []string{"pools", "ci", "type", "pipeline", "allow-pool"} {
		if command.Flags().Changed(flag) {
			return cmdutil.UsageError(command, fmt.Errorf("--from-kind only prints a pool: run init again for --%s, and name the pool's namespace with -n", flag))
		}
	}
	if err := validateNamespace(namespace); err != nil {
		return err
	}
	config, name, err := kind.ReadConfig(f.file, f.image, s.In)
	if err != nil {
		return fmt.Errorf("%s: %w", f.file, err)
	}
	name = cmp.Or(f.name, strings.ReplaceAll(name, ".", "-"), kind.DefaultName)
	if len(validation.IsDNS1035Label(name)) > 0 || len(name) > maxPoolName {
		return fmt.Errorf("%q is not a name for a pool: set --name to at most %d lowercase letters, digits and inner dashes, with a letter first", name, maxPoolName)
	}
	pool := config.Pool(name)
	objects, err := kindPoolObjects(pool, metav1.ObjectMeta{Namespace: namespace, Name: name})
	if err != nil {
		return err
	}
	remarks := kindPoolRemarks(pool, namespace)
	for _, remark := range remarks {
		fmt.Fprintln(s.ErrOut, remark)
	}
	if s.output == cmdutil.OutputJSON {
		return cmdutil.PrintStructured(cmdutil.WithoutFlags(s.Out), cmdutil.OutputJSON, manifestList{metav1.TypeMeta{APIVersion: "v1", Kind: "List"}, objects})
	}
	for _, remark := range remarks {
		fmt.Fprintln(s.Out, "#", remark)
	}
	for _, object := range objects {
		fmt.Fprintln(s.Out, "---")
		err = cmp.Or(err, cmdutil.PrintStructured(cmdutil.WithoutFlags(s.Out), cmdutil.OutputYAML, object))
	}
	return err
}

func kindPoolObjects(pool *kindconfig.Pool, meta metav1.ObjectMeta) (objects []json.RawMessage, err error) {
	if len(pool.ConfigMap) > 0 {
		files := corev1.ConfigMap{
			APIVersion: "v1", Kind: "ConfigMap",
			Namespace: meta.Namespace, Name: pool.FilesName, Data: map[string]string{},
		}
		for key, file := range pool.ConfigMap {
			files.Data[key] = string(file.Content)
		}
		encoded, err := json.Marshal(files)
		if err != nil {
			return nil, err
		}
		objects = append(objects, encoded)
	}
	encoded, err := json.Marshal(poolManifest{
		APIVersion: v1alpha1.SchemeGroupVersion.String(), Kind: "ClusterPool", Metadata: meta,
		Spec: v1alpha1.ClusterPoolSpec{
			Type: v1alpha1.TypePod, WarmSpares: 1, MaxSize: 2, MaxConcurrent: 2, Template: v1alpha1.ClusterTemplate{Pod: &pool.Template},
			Lease: &v1alpha1.LeasePolicy{DefaultTTL: cmdutil.APIDuration(4 * time.Hour), MaxTTL: cmdutil.APIDuration(24 * time.Hour)},
		},
	})
	return append(objects, encoded), err
}

// kindPoolRemarks returns single lines.
func kindPoolRemarks(pool *kindconfig.Pool, namespace string) (remarks []string) {
	add := func(format string, args ...any) {
		remarks = append(remarks, strings.Join(strings.Fields(printable.Line(fmt.Sprintf(format, args...))), " "))
	}
	for _, lost := range pool.Lost {
		add("Not carried over: %s", lost)
	}
	if len(pool.Lost) > 0 {
		add("To use the pool anyway, add to run: --kind-accept %s", kindconfig.Join(pool.Lost.Names()))
	}
	for _, note := range pool.Notes {
		add("Note: %s", note)
	}
	if len(pool.Secret) > 0 {
		command := "kubectl create secret generic " + pool.FilesName
		if namespace != "" {
			command += " -n " + namespace
		}
		for _, key := range slices.Sorted(maps.Keys(pool.Secret)) {
			command += " " + shellword.Printable("--from-file="+key+"="+pool.Secret[key].HostPath)
		}
		remarks = append(remarks, "Some files may hold credentials, so they are not printed. Every lessee can read them on the nodes. Create their Secret:", "  "+command)
	}
	return remarks
}
