//go:build !linux

package child

var startTied = startWatched
