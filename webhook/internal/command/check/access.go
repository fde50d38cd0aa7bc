package check

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"net/url"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/azuredns"
	"github.com/spokedns/spokedns/webhook/backend/chain"
	"github.com/spokedns/spokedns/webhook/backend/clouddns"
	"github.com/spokedns/spokedns/webhook/backend/etcd"
	"github.com/spokedns/spokedns/webhook/backend/gandi"
	"github.com/spokedns/spokedns/webhook/backend/rfc2136"
	"github.com/spokedns/spokedns/webhook/backend/route53"
	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/internal/backendkind"
	"github.com/spokedns/spokedns/webhook/view"
)

// accessTimeout limits the wait for all services together.
const accessTimeout = 10 * time.Second

// Access returns an error if a service refuses the credentials of a view. It does nothing without the variables of the chart's Job:
//
//   - CHECK_ACCESS is "fail", or "warn" if the release may be about to replace the credentials.
//   - RELEASE_SERVERS are the release's own Services and addresses. They only cause warnings, because their keys may be about to change.
func Access(ctx context.Context, f *config.File, stdout io.Writer) error {
	mode := os.Getenv("CHECK_ACCESS")
	if mode != "fail" && mode != "warn" {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, accessTimeout)
	defer cancel()
	results := make([]error, len(f.Views))
	var all sync.WaitGroup
	for i, v := range f.Views {
		all.Go(func() { results[i] = tryCredentials(ctx, v) })
	}
	all.Wait()
	var refused []error
	for i, v := range f.Views {
		switch err := results[i]; {
		case err == nil:
		case !isRefusal(err):
			fmt.Fprintf(stdout, "The credentials of view %s were not checked. Run helm test afterwards.\n", v.Name)
		case mode == "warn" || usesServer(v.Backend.Settings, strings.Fields(os.Getenv("RELEASE_SERVERS"))):
			fmt.Fprintf(stdout, "WARNING: view %s: %v. This release may correct that. Run helm test afterwards.\n", v.Name, err)
		default:
			refused = append(refused, fmt.Errorf("view %s: %w", v.Name, err))
		}
	}
	return errors.Join(refused...)
}

// isRefusal excludes the denials that come from what the Job may lack: a file, or a trusted CA. Some SDKs return only an error's text.
func isRefusal(err error) bool {
	return backend.KindOf(err) == backend.Denied && !errors.Is(err, fs.ErrNotExist) && !strings.Contains(err.Error(), "x509: ")
}

// tryCredentials reads the first zone of a view.
func tryCredentials(ctx context.Context, v config.View) error {
	if c, ok := v.Backend.Settings.(*rfc2136.Config); ok && c.TSIG.Name != "" {
		return tryKey(ctx, *c, cmp.Or(cmp.Or(v.Zones...), "."))
	}
	if len(v.Zones) == 0 || !hasCredentials(v.Backend.Settings) {
		return errors.ErrUnsupported
	}
	log := slog.New(slog.DiscardHandler)
	opened, err := new(backendkind.Opener).OpenAll([]config.View{v}, nil, view.NewMetrics(prometheus.NewRegistry()), log)
	if err != nil {
		return err
	}
	defer backendkind.Close(opened, nil, log)
	_, err = opened[0].List(ctx, v.Zones[0])
	return err
}

// tryKey sends signed queries to each server. A refused transfer would prove nothing: the zone may not exist yet, or the server may not
// allow the Job's address.
func tryKey(ctx context.Context, c rfc2136.Config, zone string) error {
	results := make([]error, len(c.Servers))
	var all sync.WaitGroup
	for i, address := range c.Servers {
		one := c
		one.Servers = []string{address}
		all.Go(func() {
			server, err := rfc2136.NewZones(one)
			if err == nil {
				if _, err = server.SOA(ctx, zone); backend.KindOf(err) == backend.Denied {
					_, err = server.Probe(ctx) // succeeds if only the clocks differ
				}
				_ = server.Close() // nothing was written
			}
			if _, answered := errors.AsType[*rfc2136.NotServed](err); !answered {
				results[i] = err
			}
		})
	}
	all.Wait()
	if i := slices.IndexFunc(results, isRefusal); i >= 0 {
		return results[i]
	}
	return cmp.Or(results...)
}

// hasCredentials reports whether a backend logs in with a secret. Otherwise, it needs the identity or the sidecars of the webhook's pod.
func hasCredentials(settings config.Settings) bool {
	switch c := settings.(type) {
	case *etcd.Config, *gandi.Config:
		return true
	case *chain.Config:
		return c.Username != ""
	case *azuredns.Config:
		return !strings.HasSuffix(c.Auth.Method, "Identity") && c.Auth.ClientSecret+c.Auth.ClientSecretFile+c.Auth.ClientCertificateFile != ""
	case *clouddns.Config:
		key, _ := os.ReadFile(c.CredentialsFile)
		return strings.Contains(string(key), `"private_key"`)
	case *route53.Config:
		return c.AccessKeyID != "" && c.SecretKey+c.SecretFile != ""
	}
	return false
}

// usesServer reports whether a backend connects to one of these Services or addresses.
func usesServer(settings config.Settings, servers []string) bool {
	var addresses []string
	switch c := settings.(type) {
	case *rfc2136.Config:
		addresses = c.Servers
	case *etcd.Config:
		addresses = c.Endpoints
	}
	return slices.ContainsFunc(addresses, func(address string) bool {
		at, err := url.Parse(address)
		if err != nil || at.Host == "" {
			at = &url.URL{Host: address}
		}
		return slices.ContainsFunc(servers, func(server string) bool { return strings.Contains("."+at.Hostname()+".", "."+server+".") })
	})
}
