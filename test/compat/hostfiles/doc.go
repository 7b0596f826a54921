// Package hostfiles records the files that a release leaves on a claimed test host. Its
// test (build tag e2e) writes them to a new host, which the current step must then reset.
package hostfiles
