// Command stepflags prints the flags of every step as JSON. It is compiled
// against the release and against the working tree.
package main

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"log"
	"os"
	"slices"
	"strings"

	"opdev.io/guestcluster/pkg/steps"
	"opdev.io/guestcluster/pkg/steps/step"
)

type member struct {
	Type, Default string
	Required      bool
}

func main() {
	all := map[string]map[string]member{}
	for _, command := range steps.Table() {
		flags, missing := map[string]member{}, missingFlags(command)
		command.Flags().VisitAll(func(f *flag.Flag) {
			kind, _ := flag.UnquoteUsage(f)
			flags["--"+f.Name] = member{kind, f.DefValue, slices.Contains(missing, "--"+f.Name)}
		})
		all[command.Name] = flags
	}
	if err := json.NewEncoder(os.Stdout).Encode(all); err != nil {
		log.Fatal(err)
	}
}

// missingFlags returns the words of the error for an empty command line,
// without running the step.
func missingFlags(command step.Command) []string {
	declare := command.New
	command.New = func(flags *flag.FlagSet, progress io.Writer) step.Runner {
		declare(flags, progress)
		return noop{}
	}
	err := command.Execute(context.Background(), nil, io.Discard)
	return strings.Fields(strings.ReplaceAll(fmt.Sprint(err), ",", " "))
}

type noop struct{}

func (noop) Run(context.Context) error { return nil }
