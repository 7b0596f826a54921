// Package cli implements kubectl guestcluster. Each command has a file of its name.
// Results go to stdout; progress, warnings and errors go to stderr.
package cli
