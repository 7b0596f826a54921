package cli

import (
	"encoding/json"
	"errors"
	"io"
	"os"
	"strings"

	"github.com/spf13/cobra"
	"golang.org/x/term"
)

// outputFormat is the value of --output. It is empty for text.
type outputFormat string

const (
	outputJSON outputFormat = "json"
	outputYAML outputFormat = "yaml"
)

func (f *outputFormat) addFlag(command *cobra.Command) {
	command.Flags().VarP(f, "output", "o", "Output format: json or yaml")
	completeFlag(command, "output", cobra.FixedCompletions([]string{string(outputJSON), string(outputYAML)}, cobra.ShellCompDirectiveNoFileComp))
}

func (f *outputFormat) String() string { return string(*f) }
func (f *outputFormat) Type() string   { return "format" }

func (f *outputFormat) Set(value string) error {
	if *f = outputFormat(value); *f != outputJSON && *f != outputYAML {
		return errors.New("use json or yaml")
	}
	return nil
}

// printStructured writes value as YAML if the format says so, and otherwise as JSON.
func printStructured[T any](w io.Writer, format outputFormat, value T) error {
	encoded, err := encodeJSON(value)
	if err != nil {
		return err
	}
	encoded = filterOf(w).applyToJSON(encoded)
	text := escapeControls(encoded, jsonEscape)
	if format == outputYAML {
		if text, err = toYAML(encoded); err != nil {
			return err
		}
	}
	_, err = io.WriteString(withoutFlags(w), text)
	return err
}

func encodeJSON[T any](value T) (string, error) {
	var encoded strings.Builder
	encoder := json.NewEncoder(&encoded)
	encoder.SetIndent("", "    ")
	encoder.SetEscapeHTML(false)
	err := encoder.Encode(value)
	return encoded.String(), err
}

// terminalWidth returns the number of columns, or 0 if w is not a terminal.
func terminalWidth(w io.Writer) int {
	file, ok := unfiltered(w).(*os.File)
	if !ok || os.Getenv("TERM") == "dumb" {
		return 0
	}
	width, _, err := term.GetSize(int(file.Fd()))
	if err != nil {
		return 0
	}
	return width
}
