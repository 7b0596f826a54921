package diagnostics

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"net/url"
	"path"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

const (
	conditionsFile = "conditions.yaml"
	// kindWorkers is high enough that a few lists that hang do not delay the others.
	kindWorkers = 8
	// maxNamedKinds bounds a line of the summary.
	maxNamedKinds = 5
)

// saveConditions saves the conditions of workloads and custom resources. Nothing else may be writing.
func (c *collector) saveConditions(ctx context.Context) {
	ctx, cancel := context.WithTimeoutCause(ctx, c.config.Timeout, errors.New("reached their sixth of the time limit"))
	defer cancel()
	custom, err := c.customKinds(ctx)
	c.out.report("conditions of custom resources", err)

	file := newSharedFile(slices.Concat(workloads, custom), min(c.listBytes(), int(c.out.room())))
	var workers errgroup.Group
	workers.SetLimit(kindWorkers)
	for _, s := range file.sections {
		workers.Go(func() error {
			s.err = c.readKind(ctx, s.kind, func(document []byte) error { return file.add(s, document) })
			return nil
		})
	}
	_ = workers.Wait()

	var documents [][]byte
	for _, s := range file.sections {
		documents = append(documents, s.documents...)
	}
	c.out.report(conditionsFile, c.out.write(conditionsFile, bytes.Join(documents, nil)))
	c.reportKinds(file.sections)
}

// withKindTimeout leaves time for the other kinds if one hangs or has very many objects.
func (c *collector) withKindTimeout(ctx context.Context) (context.Context, context.CancelFunc) {
	limit := c.config.Timeout / 4
	return context.WithTimeoutCause(ctx, limit, fmt.Errorf("the list took more than %s", limit))
}

// readKind passes a document for each object of a kind to save.
func (c *collector) readKind(ctx context.Context, k kind, save func(document []byte) error) error {
	ctx, cancel := c.withKindTimeout(ctx)
	defer cancel()

	// Other kinds get no selector, because the API server refuses one while it fills its cache of a kind.
	query := url.Values{}
	if k.String() == "clusterserviceversions.operators.coreos.com" {
		query.Set("labelSelector", "!olm.copiedFrom")
	}
	list := path.Join("apis", k.group, k.version, k.resource)
	err := c.readPages(ctx, list, "application/json", query, func(page io.Reader) (string, error) {
		return readObjects(page, k, save)
	})
	if err != nil {
		return cmp.Or(context.Cause(ctx), err)
	}
	return nil
}

// readObjects holds one object of a page at a time, because a page of large objects can exceed the step's memory.
func readObjects(body io.Reader, k kind, save func(document []byte) error) (next string, err error) {
	type streamed struct{}
	var page struct {
		Metadata metav1.ListMeta `json:"metadata"`
		Items    []streamed      `json:"items"`
	}
	limited := &io.LimitedReader{R: body, N: maxPageBytes}
	readObject := json.UnmarshalFromFunc(func(decoder *jsontext.Decoder, _ *streamed) error {
		limited.N = maxPageBytes
		object := objectState{APIVersion: k.group + "/" + k.version, Kind: k.name}
		if err := json.UnmarshalDecode(decoder, &object); err != nil {
			return err
		}
		if slices.Contains(workloads, k) && systemNamespace(object.Metadata.Namespace) {
			return nil
		}
		document, err := object.document()
		if err != nil {
			return err
		}
		return save(document)
	})
	err = json.UnmarshalRead(limited, &page, json.WithUnmarshalers(readObject))
	return page.Metadata.Continue, err
}

// systemNamespace excepts openshift-operators, because OLM installs the user's operators there.
func systemNamespace(name string) bool {
	return strings.HasPrefix(name, "kube-") || strings.HasPrefix(name, "openshift-") && name != "openshift-operators"
}

// reportKinds gives the kinds that have the same problem one line, because a limit can affect hundreds.
func (c *collector) reportKinds(sections []*section) {
	var problems []string
	kinds := map[string][]string{}
	for _, s := range sections {
		if err := cmp.Or(s.cut, s.err); err != nil {
			problem := err.Error()
			if kinds[problem] == nil {
				problems = append(problems, problem)
			}
			kinds[problem] = append(kinds[problem], s.kind.String())
		}
	}

	for _, problem := range problems {
		names := kinds[problem]
		if further := len(names) - maxNamedKinds; further > 0 {
			names = append(names[:maxNamedKinds], fmt.Sprintf("and %d more", further))
		}
		c.out.report("conditions of "+strings.Join(names, ", "), errors.New(problem))
	}
}
