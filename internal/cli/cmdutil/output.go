package cmdutil

import (
	"encoding/json"
	"errors"
	"io"
	"os"
	"strings"

	"github.com/spf13/cobra"
	"golang.org/x/term"
)

// OutputFormat is the value of --output. It is empty for text.
type OutputFormat string

const (
	OutputJSON OutputFormat = "json"
	OutputYAML OutputFormat = "yaml"
)

func (f *OutputFormat) AddFlag(command *cobra.Command) {
	command.Flags().VarP(f, "output", "o", "Output format: json or yaml")
	CompleteFlag(command, "output", cobra.FixedCompletions([]string{string(OutputJSON), string(OutputYAML)}, cobra.ShellCompDirectiveNoFileComp))
}

func (f *OutputFormat) String() string { return string(*f) }
func (f *OutputFormat) Type() string   { return "format" }

func (f *OutputFormat) Set(value string) error {
	if *f = OutputFormat(value); *f != OutputJSON && *f != OutputYAML {
		return errors.New("use json or yaml")
	}
	return nil
}

// PrintStructured writes value as YAML if the format says so, and otherwise as JSON.
func PrintStructured[T any](w io.Writer, format OutputFormat, value T) error {
	encoded, err := encodeJSON(value)
	if err != nil {
		return err
	}
	encoded = FilterOf(w).applyToJSON(encoded)
	text := escapeControls(encoded, jsonEscape)
	if format == OutputYAML {
		if text, err = toYAML(encoded); err != nil {
			return err
		}
	}
	_, err = io.WriteString(WithoutFlags(w), text)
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

// TerminalWidth returns the number of columns, or 0 if w is not a terminal.
func TerminalWidth(w io.Writer) int {
	file, ok := Unfiltered(w).(*os.File)
	if !ok || os.Getenv("TERM") == "dumb" {
		return 0
	}
	width, _, err := term.GetSize(int(file.Fd()))
	if err != nil {
		return 0
	}
	return width
}

// IsTerminal is also true for a terminal whose width is unknown.
func IsTerminal(w io.Writer) bool {
	file, ok := Unfiltered(w).(*os.File)
	return ok && term.IsTerminal(int(file.Fd()))
}

// Piped returns nil for a terminal, where nobody would type an archive.
func Piped(stdin io.Reader) io.Reader {
	if file, ok := stdin.(*os.File); ok && term.IsTerminal(int(file.Fd())) {
		return nil
	}
	return stdin
}
