package cli

import (
	"context"
	"fmt"
	"os"

	"github.com/spokedns/spokedns/internal/program"
)

// besideWebhook runs a command. In a pod, it returns an error before the command fills the container, and the caller must then exit.
func besideWebhook(ctx context.Context, name string, command func() error) error {
	if isInPod := os.Getenv("KUBERNETES_SERVICE_HOST") != ""; !isInPod {
		return command()
	}
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	result := make(chan error, 2)
	go func() { result <- command() }()
	go func() {
		if isFull := program.AsGuest(ctx); isFull {
			result <- fmt.Errorf("%s has stopped, because it needs more memory than is free in this container. Run it on your computer, "+
				"with --config=FILE --like=deployment/NAME -n NAMESPACE, or raise the memory limit: see docs/performance.md", name)
		}
	}()
	return <-result
}
