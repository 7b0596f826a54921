package run

import (
	"slices"
	"strings"
)

// wslVariables returns the variables with which KUBECONFIG crosses between Windows and its Subsystem for Linux (WSL).
// In either direction, a program gets only the variables that WSLENV lists. Without KUBECONFIG, WSL's bash under the
// Windows plugin, or kubectl.exe under the Linux plugin, would use the user's own cluster.
func wslVariables(goos string, getenv func(string) string) []string {
	if goos != "windows" && getenv("WSL_DISTRO_NAME") == "" {
		return nil
	}
	// The user's own entry can limit the variable to one direction, or leave the path untranslated.
	entries := slices.DeleteFunc(strings.Split(getenv("WSLENV"), ":"), func(entry string) bool {
		name, _, _ := strings.Cut(entry, "/")
		return name == "" || name == "KUBECONFIG"
	})
	// The flag l translates each path of the list for the other system.
	return []string{"WSLENV=" + strings.Join(append(entries, "KUBECONFIG/l"), ":")}
}
