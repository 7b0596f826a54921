// Package resethost is the step reset-host. It cleans a host, verifies it and writes a report.
package resethost
