// Package memory measures the peak memory of the real controller while tenants store large objects.
package memory
