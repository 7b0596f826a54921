// Package hostedtest puts a step between a fake API and HyperShift as a script,
// with a clock of its own.
//
// It is not meant for import by other modules: only pkg/apis, pkg/client and pkg/lessee are.
package hostedtest
