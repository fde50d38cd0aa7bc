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

// IsRefusal reports whether a service has refused credentials. It excludes denials that come from what the chart's Job may lack: a file,
// or a trusted CA. Some SDKs return only an error's text.
func IsRefusal(err error) bool {
	return backend.KindOf(err) == backend.Denied && !errors.Is(err, fs.ErrNotExist) && !strings.Contains(err.Error(), "x509: ")
}

// TryCredentials reads the first zone of a view, or the list in which it finds its zones.
func TryCredentials(ctx context.Context, v config.View) error {
	if c, ok := v.Backend.Settings.(*rfc2136.Config); ok && c.TSIG.Name != "" {
		firstZone := cmp.Or(v.CanonicalZones()...)
		const rootZone = "."
		return tryKey(ctx, *c, cmp.Or(firstZone, rootZone))
	}
	canReadZones := len(v.Zones) > 0 || v.FindsZonesAtService()
	if !canReadZones || !hasCredentials(v.Backend.Settings) {
		return errors.ErrUnsupported
	}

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

// tryKey sends signed queries to each server. A refused transfer would prove nothing: the zone may not exist yet, or the server may not
// allow the Job's address.
func tryKey(ctx context.Context, c rfc2136.Config, zone string) error {
	results := make([]error, len(c.Servers))
	var all sync.WaitGroup
	for i, address := range c.Servers {
		one := c
		one.Servers = []string{address}
		all.Go(func() {
			err := sendSignedQuery(ctx, one, zone)
			if _, answered := errors.AsType[*rfc2136.NotServed](err); !answered {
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
		key, _ := os.ReadFile(c.CredentialsFile)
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
		if err != nil || parsed.Host == "" {
			parsed = &url.URL{Host: address}
		}
		// With the dots, only whole labels match.
		isInHostname := func(server string) bool { return strings.Contains("."+parsed.Hostname()+".", "."+server+".") }
		return slices.ContainsFunc(servers, isInHostname)
	})
}
