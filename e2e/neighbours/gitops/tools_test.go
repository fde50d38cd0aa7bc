package gitops_test

import (
	"context"
	"time"
)

// tool manages one release.
type tool interface {
	// apply installs or upgrades the release with further values, as for --set-json. It fails unless the release is healthy in time.
	apply(ctx context.Context, timeout time.Duration, set []string) error
	// forget makes the tool lose the release, as a restore or a move does. The objects stay.
	forget(ctx context.Context) error
	// remove deletes the release with its objects.
	remove(ctx context.Context) error
}

// tools returns the constructors by name.
func tools() map[string]func(*journey) tool {
	return map[string]func(*journey) tool{"flux": newFlux, "argo-cd": newArgoCD}
}
