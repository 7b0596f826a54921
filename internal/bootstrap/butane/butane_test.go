package butane

import (
	"io/fs"
	"regexp"
	"strings"
	"testing"
	"testing/fstest"
)

const header = "variant: fcos\nversion: 1.1.0\n"

var (
	assets = fstest.MapFS{
		"a":          {Data: []byte("a")},
		"tree/key":   {Data: []byte("k"), Mode: 0o600},
		"tree/bin/x": {Data: []byte("x"), Mode: 0o700},
		"tree/empty": {Mode: fs.ModeDir},
		"tree/link":  {Data: []byte("/etc/outside"), Mode: fs.ModeSymlink},
		"run/socket": {Mode: fs.ModeSocket},
	}
	goType = regexp.MustCompile(`butane\.|yaml\.Node|interface ?\{|cannot unmarshal`)
)

func plain(base64 string) string {
	return `"contents":{"compression":"","source":"data:;base64,` + base64 + `"}`
}

// accepted has the output for each input, without the version.
var accepted = map[string]string{
	"storage: {files: [{path: /a, mode: 0555, overwrite: true, user: {id: 0}, group: {name: core}, contents: {inline: a}}]}": `"storage":{"files":[{"path":"/a","overwrite":true,"user":{"id":0},"group":{"name":"core"},"mode":365,` + plain("YQ==") + `}]}`,

	"storage: {files: [{path: /a}, {path: /b, mode: 0, contents: {inline: ''}}]}":   `"storage":{"files":[{"path":"/a"},{"path":"/b","mode":0,` + plain("") + `}]}`,
	"storage: {files: [{path: /a, contents: {local: /tree/../a}}]}":                 `"storage":{"files":[{"path":"/a",` + plain("YQ==") + `}]}`,
	"storage: {files: [{path: /a, contents: {inline: !!binary /w==}}]}":             `"storage":{"files":[{"path":"/a",` + plain("/w==") + `}]}`,
	"storage: {directories: [&d {path: /a, mode: 0o700}, {<<: *d, path: /a/b}]}":    `"storage":{"directories":[{"path":"/a","mode":448},{"path":"/a/b","mode":448}]}`,
	"storage: {links: [{path: /a, target: b}, {path: /c, target: /b, hard: yes}]}":  `"storage":{"links":[{"path":"/a","target":"b"},{"path":"/c","target":"/b","hard":true}]}`,
	"storage: {trees: [{local: tree/bin/}]}\r\nsystemd:\r\n---\r\n# nothing more\n": `"storage":{"files":[{"path":"/x","mode":493,` + plain("eA==") + `}]}`,

	"storage: {trees: [{local: tree, path: /t/}], files: [{path: /t/bin/x, mode: 0500}], links: [{path: /t/link, overwrite: true}]}": `"storage":{"files":[{"path":"/t/bin/x","mode":320,` + plain("eA==") + `},{"path":"/t/key","mode":420,` + plain("aw==") + `}],"links":[{"path":"/t/link","overwrite":true,"target":"/etc/outside"}]}`,

	`systemd: {units: [{name: a.timer, enabled: false, mask: true, contents: "[Unit]\nA=b", dropins: [{name: b.conf, contents: ""}]}]}`: `"systemd":{"units":[{"name":"a.timer","contents":"[Unit]\nA=b","enabled":false,"mask":true,"dropins":[{"name":"b.conf","contents":""}]}]}`,
}

var refused = map[string]string{
	"passwd: {users: [{name: core}]}":   "line 3: passwd is not supported; the supported fields there are ignition, storage, systemd, variant, version",
	"storage: {disks: [], luks: []}":    "storage.luks is not supported",
	"ignition: {version: 3.1.0}":        "ignition.version is not supported",
	"ignition: {config: {replace: }}":   "ignition.config.replace is not supported",
	"storage: {<<: {raid: []}}":         "storage.raid is not supported",
	"storage: {null: a}":                "storage must be a map",
	"---\nstorage: {}":                  "line 4: a second document",
	"storage: [":                        "yaml: line",
	"storage: []":                       "storage must be a map",
	"storage: {[a]: b}":                 "storage must be a map",
	"storage: {files: [], files: []}":   "line 3: storage.files is already set on line 3; join the two",
	"storage: {}\n\nstorage: {}":        "line 5: storage is already set on line 3",
	"passwd:\n  users: []":              "line 3: passwd is not supported",
	"storage: {files: {path: /a}}":      "storage.files must be a list",
	"storage: {files: [{path: [a]}]}":   "storage.files[0].path must be text",
	"storage: {files: [{mode: '644'}]}": "mode must be a whole number",
	"storage: {files: [{mode: 1.5}]}":   "mode must be a whole number",
	"storage: {links: [{hard: 2}]}":     "hard must be true or false",

	"storage: {files: [{path: !!binary L/8=}]}":                       "path must be text",
	"storage: {files: [{path: /a, append: [{inline: a}]}]}":           "storage.files[0].append is not supported",
	"storage: {files: [{path: /a, contents: {source: 'data:,a'}}]}":   "storage.files[0].contents.source is not supported",
	"storage: {files: [{path: /a, contents: {compression: gzip}}]}":   "contents.compression is not supported",
	"storage: {files: [{path: /a, contents: {inline: a, local: a}}]}": "both set",
	"storage: {files: [{path: /a, contents: {local: b}}]}":            "storage.files[0].contents: local b: file does not exist",
	"storage: {files: [{path: /a, contents: {local: tree/../../a}}]}": "use a path inside the asset directory",
	"storage: {files: [{path: /a, contents: {local: tree}}]}":         "not a regular file",
	"storage: {files: [{path: /a, overwrite: true}]}":                 "overwrite needs contents",
	"storage: {files: [{path: /a, mode: 644}]}":                       "mode is 01204 in octal",
	"storage: {files: [{path: /a, user: {id: 0, name: root}}]}":       "user has both",
	"storage: {files: [{path: /a, group: {id: 0, name: root}}]}":      "group has both",
	"storage: {files: [{path: a}]}":                                   `file "a": path must be absolute`,
	"storage: {files: [{path: /a}, {path: /a/b}]}":                    `is below the file "/a"`,
	"storage: {directories: [{path: /a/}]}":                           "trailing slashes",
	"storage: {directories: [{path: /a, mode: -1}]}":                  "mode is -01",
	"storage: {directories: [{path: /a}], files: [{path: /a}]}":       "a directory has the same path",
	"storage: {links: [{path: /a}]}":                                  "target is missing",
	"storage: {trees: [{local: ..}]}":                                 "storage.trees[0]: local is",
	"storage: {trees: [{path: /a}]}":                                  `local is ""`,
	"storage: {trees: [{local: a}]}":                                  "not a directory",
	"storage: {trees: [{local: run}]}":                                "run/socket: not a file",
	"storage: {trees: [{local: tree, path: t}]}":                      "use an absolute path",
	"storage: {trees: [{local: tree}, {local: tree}]}":                "/bin/x already has contents",

	"storage: {trees: [{local: tree}], links: [{path: /link, target: a}]}":              "/link already has a target",
	"storage: {trees: [{local: tree}], files: [{path: /link/a/b}]}":                     `is below the link "/link"`,
	"storage: {directories: [{path: /d}], links: [{path: /a, target: /d, hard: true}]}": "a hard link cannot",
	"ignition: {config: {merge: [{}]}}":                                                 "merge[0]: set inline or local",
	"ignition: {config: {merge: [{local: a}, {inline: a}]}}":                            "merge[1]: an earlier entry",
	"systemd: {units: [{name: a}]}":                                                     "end in .service or",
	"systemd: {units: [{name: ../a.service}]}":                                          "no slash",
	"systemd: {units: [{name: a.service}, {name: a.service}]}":                          "listed twice",
	"systemd: {units: [{name: a.service, contents: '[Unit'}]}":                          "not a systemd unit",
	"systemd: {units: [{name: a.service, dropins: [{name: b}]}]}":                       `drop-in "b" of unit "a.service": name must`,
}

func TestTranslation(t *testing.T) {
	for input, want := range accepted {
		for version, ignition := range map[string]string{"1.1.0": "3.1.0", "1.2.0": "3.2.0", "1.3.0": "3.2.0", "1.4.0": "3.3.0"} {
			got, err := Translate([]byte("\ufeffvariant: fcos\nversion: "+version+"\n"+input), assets, false)
			if want := `{"ignition":{"version":"` + ignition + `"},` + want + "}\n"; string(got) != want {
				t.Fatalf("%s: %v\n got %swant %s", input, err, got, want)
			}
		}
	}
}

func TestRefusals(t *testing.T) {
	all := map[string]string{
		"":                                 "the file is empty",
		"words":                            "the document must be a map",
		"storage: {}":                      `variant "" with version ""`,
		"variant: fcos\nversion: 1.0.0":    `version "1.0.0" is not supported`,
		"variant: flatcar\nversion: 1.1.0": `variant "flatcar"`,
	}
	for input, want := range refused {
		all[header+input] = want
	}
	for input, want := range all {
		if out, err := Translate([]byte(input), assets, false); err == nil || !strings.Contains(err.Error(), want) || goType.MatchString(err.Error()) {
			t.Errorf("%s: got %s%v, want %q", input, out, err, want)
		}
	}
}
