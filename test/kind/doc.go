// Package kind tests Guestcluster with real kind and Docker: the README's commands, and run --kind against kind itself.
package kind
