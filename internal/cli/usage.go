package cli

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// flagError suggests the command's own flags whose names are near an unknown one.
func flagError(command *cobra.Command, err error) error {
	unknown, ok := errors.AsType[*pflag.NotExistError](err)
	if !ok || unknown.GetSpecifiedShortnames() != "" {
		return usageError(command, err)
	}
	typed := unknown.GetSpecifiedName()
	var similar []string
	command.LocalFlags().VisitAll(func(flag *pflag.Flag) {
		switch {
		case strings.HasPrefix(flag.Name, typed), strings.HasPrefix(typed, flag.Name):
			similar = slices.Insert(similar, 0, "--"+flag.Name)
		case strings.HasSuffix(flag.Name, "-"+typed):
			similar = append(similar, "--"+flag.Name)
		}
	})
	if len(similar) > 0 {
		err = fmt.Errorf("%w; did you mean %s?", err, strings.Join(similar, " or "))
	}
	return usageError(command, err)
}

// noArguments rejects arguments. After a flag that takes a list, they are probably more of its values.
func noArguments(command *cobra.Command, args []string) error {
	if len(args) == 0 {
		return nil
	}
	advice := command.Name() + " takes only flags"
	matched := false
	command.Flags().Visit(func(flag *pflag.Flag) {
		list, ok := flag.Value.(pflag.SliceValue)
		if !ok || flag.Value.Type() != "stringSlice" || matched {
			return
		}
		matched = (flag.Name == "type") == slices.Contains(clusterTypes, args[0])
		advice = fmt.Sprintf("separate several values with commas, as in --%s %s", flag.Name, strings.Join(slices.Concat(list.GetSlice(), args), ","))
	})
	return usageError(command, fmt.Errorf("unexpected argument %q: %s", args[0], advice))
}
