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

// IsRefusal reports whether a service has refused credentials. They are tried in a Job of the chart, which may lack a file or a trusted CA
// that the webhook has. Errors with these causes say nothing about the credentials.
func IsRefusal(err error) bool {
	if backend.KindOf(err) != backend.Denied {
		return false
	}
	lacksFile := errors.Is(err, fs.ErrNotExist)
	lacksCA := strings.Contains(err.Error(), "x509: ") // some SDKs return only an error's text
	return !lacksFile && !lacksCA
}

// TryCredentials makes a read-only request with the credentials of a view. If they cannot be tried, the error says why.
func TryCredentials(ctx context.Context, v config.View) error {
	if c, ok := v.Backend.Settings.(*rfc2136.Config); ok && c.TSIG.Name != "" {
		firstZone := cmp.Or(v.CanonicalZones()...)
		const rootZone = "."
		return tryKey(ctx, *c, cmp.Or(firstZone, rootZone))
	}
	if IsLocal(v) {
		return nil // it needs none
	}
	if !hasCredentials(v.Backend.Settings) {
		return errors.New("the configuration has no key, password or token that works outside the webhook's pod")
	}
	if canReadZones := len(v.Zones) > 0 || v.FindsZonesAtService(); !canReadZones {
		return errors.New("the configuration has no zone to read")
	}
	return tryReading(ctx, v)
}

// tryReading reads the first zone of a view, or the list in which it finds its zones.
func tryReading(ctx context.Context, v config.View) error {
	log := slog.New(slog.DiscardHandler)
	opened, err := new(Opener).OpenAll([]config.View{v}, nil, view.NewMetrics(prometheus.NewRegistry()), log)
	if err != nil {
		return err
	}
	defer Close(opened, nil, log)
	if service, canFind := opened[0].Backend.(backend.ZoneFinder); canFind && v.FindsZonesAtService() {
		selectsNoZone := func(string) bool { return false }
		_, err = service.FindZones(ctx, selectsNoZone)
		return err
	}
	_, err = opened[0].List(ctx, v.CanonicalZones()[0])
	return err
}

// tryKey sends signed queries to each server, and returns the first refusal, or else the first error. It does not try a zone transfer,
// which can also be refused because the zone does not exist yet, or because the server does not allow the Job's address.
func tryKey(ctx context.Context, c rfc2136.Config, zone string) error {
	results := make([]error, len(c.Servers))
	var all sync.WaitGroup
	for i, address := range c.Servers {
		one := c
		one.Servers = []string{address}
		all.Go(func() {
			err := sendSignedQuery(ctx, one, zone)
			// A server that responds that it does not serve the zone has not refused the key.
			if _, lacksZone := errors.AsType[*rfc2136.NotServed](err); !lacksZone {
				results[i] = err
			}
		})
	}
	all.Wait()
	if i := slices.IndexFunc(results, IsRefusal); i >= 0 {
		return results[i]
	}
	return cmp.Or(results...)
}

// sendSignedQuery queries the SOA record of a zone at the only server of c.
func sendSignedQuery(ctx context.Context, c rfc2136.Config, zone string) error {
	server, err := rfc2136.NewZones(c)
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
