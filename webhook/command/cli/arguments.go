package cli

import (
	"path/filepath"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/internal/process"
)

// arguments returns the arguments of the program. As `kubectl dns`, it ignores a webhook on this computer.
func arguments(command []string) []string {
	args := command[1:]
	name, flags := cutCommand(args)
	if filepath.Base(command[0]) == "kubectl-dns" && slices.Contains([]string{"list", "explain", "confirm", "doctor"}, name) {
		return slices.Concat([]string{name, "--plugin"}, flags)
	}
	return args
}

// cutCommand returns the command, or "" for the server, and its arguments. As in kubectl, the flags that select a cluster or a namespace
// can come before the command.
func cutCommand(args []string) (command string, flags []string) {
	leading, rest := cutClusterFlags(args)
	rest = process.Arguments(rest)
	switch {
	case len(rest) == 0:
		return "", leading
	case slices.Contains([]string{"--version", "--help", "-h"}, rest[0]): // the server would reject --namespace
		return "", rest
	case rest[0] == "" || strings.HasPrefix(rest[0], "-"):
		return "", slices.Concat(leading, rest)
	}
	return rest[0], slices.Concat(leading, rest[1:])
}

// cutClusterFlags splits the arguments after the leading flags that select a cluster or a namespace.
func cutClusterFlags(args []string) (leading, rest []string) {
	for rest = args; len(rest) > 0; {
		name, _, hasValue := strings.Cut(rest[0], "=")
		if strings.HasPrefix(name, "-n") && name != "-n" { // -ndns
			name, hasValue = "-n", true
		}
		length := 2
		if hasValue {
			length = 1
		}
		if len(rest) < length || !slices.Contains([]string{"--context", "--kube-context", "--kubeconfig", "--namespace", "-n"}, name) {
			break
		}
		leading, rest = append(leading, rest[:length]...), rest[length:]
	}
	return leading, rest
}
