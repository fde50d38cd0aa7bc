package backendkind

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"log/slog"
	"net/url"
	"os"
	"slices"
	"strings"
	"sync"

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
	"github.com/spokedns/spokedns/webhook/view"
)

// IsRefusal reports whether a service has refused credentials or a zone. They are tried in a Job of the chart, which may lack a file or a
// trusted CA that the webhook has. Errors with these causes say nothing about the credentials.
func IsRefusal(err error) bool {
	isTemporary := func(e *backend.Error) bool { return e.Kind == backend.Temporary }
	if err == nil || slices.ContainsFunc(backend.Errors(err), isTemporary) { // the server that is down may have the zone
		return false
	}
	lacksFile := errors.Is(err, fs.ErrNotExist)
	lacksCA := strings.Contains(err.Error(), "x509: ") // some SDKs return only an error's text
	return !lacksFile && !lacksCA
}

// TryCredentials reads the zones of a view with its credentials. If they cannot be tried, the error says why. If they work, it calls then
// with the open backend.
func (s *Opener) TryCredentials(ctx context.Context, v config.View, then func(Opened)) error {
	hasZones := len(v.Zones) > 0 || v.FindsZonesAtService()
	if c, ok := v.Backend.Settings.(*rfc2136.Config); ok && c.TSIG.Name != "" {
		const rootZone = "."
		// The two run at the same time, so that a server that does not respond leaves time for the others.
		var keyErr, zonesErr error
		var both sync.WaitGroup
		both.Go(func() { keyErr = s.tryKey(ctx, *c, cmp.Or(cmp.Or(v.CanonicalZones()...), rootZone)) })
		if hasZones {
			zonesErr = s.tryReading(ctx, v, then)
		}
		both.Wait()
		return mostCertain(keyErr, zonesErr)
	}
	switch {
	case IsLocal(v):
		return nil // it needs none
	case !hasCredentials(v.Backend.Settings):
		return errors.New("the configuration has no key, password or token that works outside the webhook's pod")
	case !hasZones:
		return errors.New("the configuration has no zone to read")
	}
	return s.tryReading(ctx, v, then)
}

func (s *Opener) tryReading(ctx context.Context, v config.View, then func(Opened)) error {
	log := slog.New(slog.DiscardHandler)
	opened, err := s.OpenAll([]config.View{v}, nil, view.NewMetrics(prometheus.NewRegistry()), log)
	if err != nil {
		return err
	}
	defer Close(opened, nil, log)
	if err = opened[0].TryZones(ctx); err == nil {
		then(opened[0])
	}
	return err
}

// mostCertain returns the first refusal, or else the first error.
func mostCertain(errs ...error) error {
	if i := slices.IndexFunc(errs, IsRefusal); i >= 0 {
		return errs[i]
	}
	return cmp.Or(errs...)
}

// tryKey sends signed queries to each server, and returns the first refusal, or else the first error. A zone transfer would succeed as long
// as one server accepts the key.
func (s *Opener) tryKey(ctx context.Context, c rfc2136.Config, zone string) error {
	results := make([]error, len(c.Servers))
	var all sync.WaitGroup
	for i, address := range c.Servers {
		one := c
		one.Servers = []string{address}
		all.Go(func() {
			err := s.sendSignedQuery(ctx, one, zone)
			// A server that responds that it does not serve the zone has not refused the key.
			if _, lacksZone := errors.AsType[*rfc2136.NotServed](err); !lacksZone {
				results[i] = err
			}
		})
	}
	all.Wait()
	return mostCertain(results...)
}

// sendSignedQuery queries the SOA record of a zone at the only server of c.
func (s *Opener) sendSignedQuery(ctx context.Context, c rfc2136.Config, zone string) error {
	server, err := s.rfc2136.NewZones(c)
	if err != nil {
		return err
	}
	_, err = server.SOA(ctx, zone)
	if backend.KindOf(err) == backend.Denied {
		_, err = server.Probe(ctx) // succeeds if only the clocks differ
	}
	_ = server.Close() // nothing was written
	return err
}

// hasCredentials reports whether a backend logs in with a secret. Other backends need the identity or sidecars of the webhook's pod.
func hasCredentials(settings config.Settings) bool {
	switch c := settings.(type) {
	case *etcd.Config, *gandi.Config:
		return true
	case *chain.Config:
		return c.Username != ""
	case *azuredns.Config:
		hasSecret := c.Auth.ClientSecret != "" || c.Auth.ClientSecretFile != "" || c.Auth.ClientCertificateFile != ""
		return hasSecret && !strings.HasSuffix(c.Auth.Method, "Identity")
	case *clouddns.Config:
		key, _ := os.ReadFile(c.CredentialsFile) // an unreadable file counts as one without a key
		return strings.Contains(string(key), `"private_key"`)
	case *route53.Config:
		hasSecret := c.SecretKey != "" || c.SecretFile != ""
		return c.AccessKeyID != "" && hasSecret
	}
	return false
}

// UsesServer reports whether a backend connects to one of these Services or addresses.
func UsesServer(settings config.Settings, servers []string) bool {
	var addresses []string
	switch c := settings.(type) {
	case *rfc2136.Config:
		addresses = c.Servers
	case *etcd.Config:
		addresses = c.Endpoints
	}
	return slices.ContainsFunc(addresses, func(address string) bool {
		parsed, err := url.Parse(address)
		if err != nil || parsed.Host == "" { // host:port, not a URL
			parsed = &url.URL{Host: address}
		}
		// With the dots, only whole labels match: the Service "own" is in own-0.own and own.dns.svc, but not in owner.
		isInHostname := func(server string) bool { return strings.Contains("."+parsed.Hostname()+".", "."+server+".") }
		return slices.ContainsFunc(servers, isInHostname)
	})
}
