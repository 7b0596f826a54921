package diagnostics

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"path"

	"k8s.io/client-go/rest"

	"opdev.io/guestcluster/internal/base/podlog"
	"opdev.io/guestcluster/internal/base/printable"
	"opdev.io/guestcluster/pkg/redact"
)

// Report is a directory whose content the caller chooses. It redacts what it writes, and lists what is missing.
type Report struct{ c *collector }

// Assemble is Collect for a Report about the cluster of config.
func Assemble(ctx context.Context, config *rest.Config, dir string, limits Limits, fill func(context.Context, Report)) (Summary, error) {
	c, err := collectorFor(rest.CopyConfig(config), limits)
	if err != nil {
		return Summary{}, err
	}
	return c.run(ctx, dir, func(ctx context.Context) { fill(ctx, Report{c}) })
}

// Missing records why something is not in the report. A nil error is ignored.
func (r Report) Missing(what string, err error) { r.c.out.report(what, err) }

// Text saves a text.
func (r Report) Text(file, text string) {
	r.Missing(file, r.c.out.write(file, []byte(redact.Log(printable.Text(text)))))
}

// Object saves an API object, which is given as JSON.
func (r Report) Object(file string, object []byte) {
	trimmed, err := decodeObject(object)
	document, yamlErr := redactedYAML(trimmed.json)
	r.Missing(file, cmp.Or(err, yamlErr, r.c.out.write(file, document)))
}

// Log saves a log without the values of some Secrets. A log beyond a quarter of the size limit loses its start.
func (r Report) Log(file string, log io.Reader, secrets []string) {
	end := &tail{limit: int(r.c.limits.MaxBytes / 4)}
	_, err := io.Copy(end, log)
	if end.cut {
		r.Missing(file, fmt.Errorf("its start is omitted: %w", errSizeLimit))
	}
	r.Missing(file, cmp.Or(r.c.out.write(file, []byte(podlog.Hide(printable.Text(end.String()), secrets))), err))
}

// Workloads saves the pods and Events of a namespace in a folder.
func (r Report) Workloads(ctx context.Context, dir, namespace string) {
	group := path.Join("api/v1/namespaces", namespace)
	for _, list := range []resource{
		{dir: dir, group: group, name: "pods", decode: r.c.decodePod},
		{dir: dir, group: group, name: "events", decode: decodeEvent},
	} {
		r.Missing(list.name+" of namespace "+namespace, r.c.saveList(ctx, list))
	}
}
