// Package queue plays seeded working days through the controllers on virtual time, and measures how they share a budget.
// make bench-queue runs it, and test/bench/README.md has the method.
//
// The measurements read only API objects. They must not call pkg/plan or the controllers' packages, whose decisions they judge.
package queue
