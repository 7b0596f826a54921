package step

import "flag"

// Required declares a flag that must not be empty: its Task must hand it over.
func Required(flags *flag.FlagSet, to *string, name, usage string) {
	flags.Var(required{to}, name, usage)
}

type required struct{ to *string }

func (r required) Set(value string) error {
	*r.to = value
	return nil
}

func (r required) String() string {
	if r.to == nil { // the flag package asks zero values too
		return ""
	}
	return *r.to
}

// OptionalFunc declares a flag that a Task may omit.
func OptionalFunc(flags *flag.FlagSet, name, usage string, set func(string) error) {
	flags.Var(optionalFunc(set), name, usage)
}

type optionalFunc func(string) error

func (f optionalFunc) Set(value string) error { return f(value) }

func (optionalFunc) String() string { return "" }
