package check

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/internal/backendkind"
)

// accessTimeout limits the wait for all services together.
const accessTimeout = 10 * time.Second

// Access returns an error if a service refuses the credentials of a view. It does nothing outside the chart's Job.
// The variable RELEASE_SERVERS has the release's own Services and addresses. They only cause warnings, because their keys may be about
// to change.
func Access(ctx context.Context, f *config.File, stdout io.Writer) error {
	mode := currentJob()
	if mode == outsideJob {
		return nil
	}

	ctx, cancel := context.WithTimeout(ctx, accessTimeout)
	defer cancel()
	results := make([]error, len(f.Views))
	var all sync.WaitGroup
	for i, v := range f.Views {
		all.Go(func() { results[i] = backendkind.TryCredentials(ctx, v) })
	}
	all.Wait()

	var refused []error
	for i, v := range f.Views {
		err := results[i]
		if err == nil {
			continue
		}
		switch {
		case !backendkind.IsRefusal(err):
			fmt.Fprintf(stdout, "The credentials of view %s were not checked: %v. Run helm test afterwards.\n", v.Name, err)
		case mode == lenientJob || backendkind.UsesServer(v.Backend.Settings, strings.Fields(os.Getenv("RELEASE_SERVERS"))):
			fmt.Fprintf(stdout, "WARNING: view %s: %v. This release may correct that. Run helm test afterwards.\n", v.Name, err)
		default:
			refused = append(refused, fmt.Errorf("view %s: %w", v.Name, err))
		}
	}
	return errors.Join(refused...)
}
