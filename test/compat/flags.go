package compat

import (
	_ "embed"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
)

var (
	// flagUsage matches an entry of flag.PrintDefaults: name, type and description.
	flagUsage   = regexp.MustCompile(`(?m)^  -(\S+) ?(\S*)(.*(?:\n    \t.*)*)`)
	flagDefault = regexp.MustCompile(`.*\(default (.*)\)$`)
)

// readControllerFlags asks the program, so that the flags of libraries count too.
func readControllerFlags(tree string) (map[string]members, error) {
	cmd := exec.Command("go", "run", "./cmd/controller", "-help")
	cmd.Dir = tree
	usage, err := cmd.CombinedOutput()
	if err != nil {
		return nil, fmt.Errorf("controller -help: %w\n%s", err, usage)
	}
	flags := members{}
	for _, entry := range flagUsage.FindAllStringSubmatch(string(usage), -1) {
		flag := member{Type: entry[2]}
		if value := flagDefault.FindStringSubmatch(entry[3]); value != nil {
			flag.Default = value[1]
		}
		flags["--"+entry[1]] = flag
	}
	if len(flags) == 0 {
		return nil, fmt.Errorf("controller -help lists no flags:\n%s", usage)
	}
	return map[string]members{"controller": flags}, nil
}

//go:embed testdata/stepflags/main.go
var stepFlagsProgram []byte

// readStepFlags compiles a program against the tree, because steps print no usage.
func readStepFlags(tree string) (map[string]members, error) {
	folder, err := os.MkdirTemp("", "stepflags")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(folder)
	program := filepath.Join(folder, "main.go")
	if err := os.WriteFile(program, stepFlagsProgram, 0o600); err != nil {
		return nil, err
	}
	out, err := Output(tree, "go", "run", program)
	if err != nil {
		return nil, err
	}
	var found map[string]members
	err = json.Unmarshal([]byte(out), &found)
	return found, err
}
