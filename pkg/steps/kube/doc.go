// Package kube gives steps the few API clients they need: leases by our own
// typed client, Secrets by a plain REST client, any other kind as JSON; and it
// says what belongs to an instance. The whole kubernetes clientset would double
// the image.
//
// Other modules may import this package, because examples/custom-topology does.
package kube
