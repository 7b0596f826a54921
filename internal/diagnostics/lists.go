package diagnostics

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"path"
	"slices"
	"strings"
	"text/tabwriter"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/redact"
)

// These bounds keep a collection within the memory limit of the release step.
const (
	pageSize     = "100"
	maxPageBytes = 8 << 20
	maxListBytes = 8 << 20
	maxPages     = 200
)

const cellPadding = 3

const asTable = "application/json;as=Table;v=v1;g=meta.k8s.io"

// resource is a list that is saved as a table and as YAML.
type resource struct {
	group, name string
	// dir is the folder of its files, if they are not at the top.
	dir string
	// optional resources are not served by every cluster.
	optional bool
	decode   func([]byte) (item, error)
}

// clusterResources are the lists that the logs do not depend on.
var clusterResources = []resource{
	{group: "api/v1", name: "nodes", decode: decodeObject},
	{group: "api/v1", name: "events", decode: decodeEvent},
	{group: "apis/config.openshift.io/v1", name: "clusteroperators", optional: true, decode: decodeObject},
}

// table is a page of a list, with the columns that kubectl get prints.
type table struct {
	Metadata metav1.ListMeta                `json:"metadata"`
	Columns  []metav1.TableColumnDefinition `json:"columnDefinitions"`
	Rows     []struct {
		Cells  []json.RawMessage `json:"cells"`
		Object json.RawMessage   `json:"object"`
	} `json:"rows"`
}

// listing accumulates the pages of one resource.
type listing struct {
	header string
	rows   []row
	// widths has the size of the widest cell of each column, with padding.
	widths    []int
	documents []byte
	// maxBytes bounds the table and the documents, each.
	maxBytes  int
	truncated error
}

type row struct {
	order int64
	text  string
}

type pageReader func(io.Reader) (next string, err error)

// listBytes is the size limit of one file of objects.
func (c *collector) listBytes() int { return int(min(c.limits.MaxBytes/12, maxListBytes)) }

func (c *collector) saveList(ctx context.Context, r resource) error {
	l := &listing{maxBytes: c.listBytes()}
	query := url.Values{"includeObject": {"Object"}}
	err := c.readPages(ctx, r.group+"/"+r.name, asTable, query, func(body io.Reader) (string, error) {
		var page table
		if err := json.NewDecoder(io.LimitReader(body, maxPageBytes)).Decode(&page); err != nil {
			return "", fmt.Errorf("read a page of the list: %w", err)
		}
		return page.Metadata.Continue, l.add(r, page)
	})
	if status, ok := errors.AsType[*statusError](err); ok && r.optional && status.code == http.StatusNotFound {
		return nil
	}
	text := l.table()
	file := path.Join(r.dir, r.name)
	return cmp.Or(err, c.out.write(file+".txt", text), c.out.write(file+".yaml", l.documents), l.truncated)
}

// readPages passes each page of a list to read, which returns the token of the next page.
func (c *collector) readPages(ctx context.Context, list, accept string, query url.Values, read pageReader) error {
	query.Set("limit", pageSize)
	for range maxPages {
		body, err := c.get(ctx, list, accept, query)
		if err != nil {
			return err
		}
		next, err := read(body)
		body.Close()
		if err != nil || next == "" {
			return err
		}
		query.Set("continue", next)
	}
	return errSizeLimit
}

func (l *listing) add(r resource, page table) error {
	for _, entry := range page.Rows {
		object, err := r.decode(entry.Object)
		if err != nil {
			return err
		}
		var header, cells []string
		if object.namespace != "" {
			header, cells = []string{"NAMESPACE"}, []string{object.namespace}
		}
		for i, column := range page.Columns[:min(len(page.Columns), len(entry.Cells))] {
			header, cells = append(header, strings.ToUpper(column.Name)), append(cells, cellText(entry.Cells[i]))
		}
		l.header = cmp.Or(l.header, strings.Join(header, "\t"))
		l.rows = append(l.rows, row{object.order, strings.Join(cells, "\t")})
		l.widen(header)
		l.widen(cells)
		if err := l.addDocument(object); err != nil {
			return err
		}
	}
	l.trimRows()
	return nil
}

func (l *listing) widen(cells []string) {
	for i, cell := range cells {
		if i == len(l.widths) {
			l.widths = append(l.widths, 0)
		}
		l.widths[i] = max(l.widths[i], len(cell)+cellPadding)
	}
}

// trimRows sorts the rows and keeps the last that fit: for events, the newest.
func (l *listing) trimRows() {
	slices.SortStableFunc(l.rows, func(a, b row) int { return cmp.Compare(a.order, b.order) })
	lineBytes := 1
	for _, width := range l.widths {
		lineBytes += width
	}
	if excess := len(l.rows) - max(l.maxBytes/lineBytes-1, 0); excess > 0 {
		l.rows, l.truncated = slices.Delete(l.rows, 0, excess), errSizeLimit
	}
}

func (l *listing) addDocument(object item) error {
	if l.truncated != nil {
		return nil
	}
	document, err := redactedYAML(object.json)
	if len(l.documents)+len(document) > l.maxBytes {
		l.truncated = errSizeLimit
		return nil
	}
	l.documents = append(l.documents, document...)
	return err
}

// cellText shortens long cells, because the widest one pads every row.
func cellText(raw json.RawMessage) string {
	var text string
	if json.Unmarshal(raw, &text) != nil {
		text = string(raw)
	}
	return fmt.Sprintf("%.200s", strings.Join(strings.Fields(redact.Text(text)), " "))
}

func (l *listing) table() []byte {
	if len(l.rows) == 0 {
		return nil
	}
	var text bytes.Buffer
	w := tabwriter.NewWriter(&text, 0, 0, cellPadding, ' ', 0)
	fmt.Fprintln(w, l.header)
	for _, r := range l.rows {
		fmt.Fprintln(w, r.text)
	}
	w.Flush()
	return text.Bytes()
}
