package cloudconfig

import (
	"compress/gzip"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"path"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"
)

const (
	maxFiles = 1000
	// maxContent bounds the decoded size of all files together.
	maxContent = 4 << 20
)

// A reset cannot restore a file in reservedDirs.
var reservedDirs = []string{"/proc", "/sys", "/dev", "/var/lib/guestcluster", "/run/guestcluster"}

// File is an item of write_files.
type File struct {
	// Path is absolute and clean.
	Path string
	// Content is decoded, and may be binary.
	Content string
	// Owner is user, user:group or :group. If empty, the owner does not change.
	Owner  string
	Mode   uint64
	Append bool
	// Defer writes the file after the users are created.
	Defer bool
}

func (c *Config) addFile(n *yaml.Node) error {
	if len(c.Files) == maxFiles {
		return fmt.Errorf("more than %d files; unpack an archive in a command instead", maxFiles)
	}
	f := File{Owner: "root:root", Mode: 0o644}
	var encoding string
	err := fields{
		"path": singleLine(&f.Path), "content": binary(&f.Content), "encoding": text(&encoding), "owner": ownerNames(&f.Owner),
		"permissions": mode(&f.Mode), "append": boolean(&f.Append), "defer": boolean(&f.Defer),
	}.decode(n, "key")
	if err != nil {
		return err
	}
	f.Owner = strings.TrimSuffix(strings.ReplaceAll(f.Owner, " ", ""), ":")
	if f.Path = path.Join("/", f.Path); f.Path == "/" {
		return expected(n, "the key path with the name of a file")
	}
	if f.Path == "/dev/null" { // a placeholder, with which ClusterClasses keep the list from being empty
		return nil
	}
	for _, dir := range reservedDirs {
		if strings.HasPrefix(f.Path+"/", dir+"/") {
			return fmt.Errorf("path: a reset cannot restore a file in %s; use another path or a command", dir)
		}
	}
	if f.Content, err = decodeContent(f.Content, encoding); err != nil {
		return err
	}
	c.Files = append(c.Files, f)
	size := 0
	for _, file := range c.Files {
		size += len(file.Content)
	}
	if size > maxContent {
		return fmt.Errorf("content: the files exceed %d MiB; download large files in a command", maxContent>>20)
	}
	return nil
}

// mode reads a string as octal and a number as YAML does, so an unquoted 644 is decimal, as in cloud-init.
func mode(into *uint64) decoder {
	return func(n *yaml.Node) (err error) {
		digits, base := strings.TrimPrefix(n.Value, "0o"), 8
		if n.ShortTag() == "!!int" {
			digits, base = n.Value, 0
		}
		if *into, err = strconv.ParseUint(digits, base, 12); err != nil {
			return expected(n, "an octal mode such as '0644'")
		}
		return nil
	}
}

func decodeContent(content, encoding string) (string, error) {
	var reader io.Reader
	var err error
	switch encoding = strings.ToLower(strings.TrimSpace(encoding)); encoding {
	case "", "text/plain":
		return content, nil
	case "b64", "base64":
		reader = base64Reader(content)
	case "gz", "gzip":
		reader, err = gzip.NewReader(strings.NewReader(content))
	case "gz+b64", "gz+base64", "gzip+b64", "gzip+base64":
		reader, err = gzip.NewReader(base64Reader(content))
	default:
		return "", errors.New("encoding: not supported; use base64, gzip, gzip+base64 or none")
	}
	var decoded []byte
	if err == nil {
		decoded, err = io.ReadAll(io.LimitReader(reader, maxContent+1))
	}
	if err != nil {
		return "", fmt.Errorf("content: not valid %s; correct the content or its encoding", encoding)
	}
	return string(decoded), nil
}

func base64Reader(content string) io.Reader {
	return base64.NewDecoder(base64.StdEncoding, strings.NewReader(strings.Join(strings.Fields(content), "")))
}
