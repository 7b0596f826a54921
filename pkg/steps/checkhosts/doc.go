// Package checkhosts is the step check-hosts. It writes one report per host.
package checkhosts
