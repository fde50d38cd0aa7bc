// Package backendkind contains every kind of backend: its settings, also as flags, and how it is opened.
package backendkind

import (
	"fmt"
	"log/slog"
	"reflect"

	"github.com/spokedns/spokedns/internal/setting"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/apicall"
	"github.com/spokedns/spokedns/webhook/backend/azuredns"
	"github.com/spokedns/spokedns/webhook/backend/chain"
	"github.com/spokedns/spokedns/webhook/backend/clienttls"
	"github.com/spokedns/spokedns/webhook/backend/clouddns"
	"github.com/spokedns/spokedns/webhook/backend/etcd"
	"github.com/spokedns/spokedns/webhook/backend/gandi"
	"github.com/spokedns/spokedns/webhook/backend/memory"
	"github.com/spokedns/spokedns/webhook/backend/ownerstore"
	"github.com/spokedns/spokedns/webhook/backend/rfc2136"
	"github.com/spokedns/spokedns/webhook/backend/route53"
	"github.com/spokedns/spokedns/webhook/backend/zonefile"
	"github.com/spokedns/spokedns/webhook/config"
)

// Flags are the settings of every backend as flags, for the file-less mode.
type Flags struct {
	AzureDNS azuredns.Config `embed:"" prefix:"azuredns-" group:"Backend azuredns"`
	Chain    chain.Config    `embed:"" prefix:"chain-" group:"Backend chain"`
	CloudDNS clouddns.Config `embed:"" prefix:"clouddns-" group:"Backend clouddns"`
	Etcd     etcd.Config     `embed:"" prefix:"etcd-" group:"Backend etcd"`
	File     zonefile.Config `embed:"" prefix:"file-" group:"Backend file"`
	Gandi    gandi.Config    `embed:"" prefix:"gandi-" group:"Backend gandi"`
	RFC2136  rfc2136.Config  `embed:"" prefix:"rfc2136-" group:"Backend rfc2136"`
	Route53  route53.Config  `embed:"" prefix:"route53-" group:"Backend route53"`
}

// Memory contains the settings of the backend memory, which has none.
type Memory struct {
	// InsteadOf are the settings of another backend, whose limits apply; nil: everything can be stored.
	InsteadOf config.Settings `yaml:"-"`
}

// limitsOf returns the limits of a backend without opening it, because its keys may be missing.
func limitsOf(settings config.Settings) backend.Limits {
	s, ok := settings.(interface{ Limits() backend.Limits })
	switch {
	case !ok:
		return memory.Everything()
	case ownerstore.IsNeeded(s.Limits()):
		return ownerstore.Limits(s.Limits())
	}
	return s.Limits()
}

// Validate implements config.Settings.
func (Memory) Validate() error { return nil }

// Places implements config.Settings. It is empty, because each view has its own zones in memory.
func (Memory) Places() []string { return nil }

// byKind returns the settings of every kind of backend. A new kind also needs a case in Open, and in TLSFiles if it has certificates.
func (s *Flags) byKind() map[string]config.Settings {
	return map[string]config.Settings{
		"azuredns": &s.AzureDNS,
		"chain":    &s.Chain,
		"clouddns": &s.CloudDNS,
		"etcd":     &s.Etcd,
		"file":     &s.File,
		"gandi":    &s.Gandi,
		"memory":   new(Memory),
		"rfc2136":  &s.RFC2136,
		"route53":  &s.Route53,
	}
}

// All returns every kind of backend.
func All() config.Kinds {
	kinds := config.Kinds{}
	for kind := range new(Flags).byKind() {
		kinds[kind] = func() config.Settings { return new(Flags).byKind()[kind] }
	}
	return kinds
}

// Canonical translates the hub-and-spoke operator's name of a kind into ours. It returns other names unchanged.
func Canonical(name string) string {
	switch name {
	case "azure":
		return "azuredns"
	case "gcp":
		return "clouddns"
	case "aws":
		return "route53"
	}
	return name
}

// Settings returns the settings that were given for a kind.
func (s *Flags) Settings(kind string) (config.Settings, error) {
	if settings, ok := s.byKind()[kind]; ok {
		return settings, nil
	}
	if kind == "" {
		return nil, &setting.Error{Field: "--backend", Want: "is missing; must be one of " + All().String()}
	}
	return nil, &setting.Error{Field: "--backend", Value: kind, Want: "must be one of " + All().String()}
}

// TLSFiles returns the files with the trusted CAs and the client certificate of a backend, or the zero value if it has no TLS settings.
func TLSFiles(settings config.Settings) clienttls.Files {
	switch c := settings.(type) {
	case *azuredns.Config:
		return c.TLS
	case *chain.Config:
		return c.TLS
	case *clouddns.Config:
		return c.TLS
	case *etcd.Config:
		return c.TLS
	case *gandi.Config:
		return c.TLS
	case *rfc2136.Config:
		return c.TLS.Files
	}
	return clienttls.Files{}
}

// Opener opens backends, and contains what the backends of one process share. The zero value is ready for use.
type Opener struct {
	route53     route53.Budgets // rate limits of AWS accounts, which all views share
	chain       chain.Peers     // the order of requests to other webhooks, which several views can use
	rfc2136     rfc2136.Pool    // the connections to name servers, which all views share
	AssumeEmpty bool            // replace backends that cannot be opened by empty zones in memory
	// Replace, if set, returns the backend of each view instead of the one in its settings.
	Replace func(config.View) backend.Backend
	// Wrap, if set, returns what OpenAll uses instead of the backend that it has opened for a view.
	Wrap func(config.View, backend.Backend) (backend.Backend, error)
}

// Open creates the backend of a view. It does no network I/O.
func (s *Opener) Open(v config.View, observe apicall.Observer, log *slog.Logger) (backend.Backend, error) {
	if s.Replace != nil {
		return s.Replace(v), nil
	}
	switch c := v.Backend.Settings.(type) {
	case *azuredns.Config:
		return azuredns.New(*c, observe, log)
	case *chain.Config:
		return s.chain.New(*c, observe, log)
	case *clouddns.Config:
		return clouddns.New(*c, observe, log)
	case *etcd.Config:
		return etcd.New(*c, log)
	case *zonefile.Config:
		return zonefile.New(*c)
	case *gandi.Config:
		return gandi.New(*c, observe, log)
	case *Memory:
		return memory.New(memory.Config{Zones: v.Zones, Limits: limitsOf(c.InsteadOf)})
	case *rfc2136.Config:
		return s.rfc2136.New(*c)
	case *route53.Config:
		return s.route53.New(*c, observe, log)
	}
	return nil, fmt.Errorf("backend %s cannot be opened: unexpected settings %s", v.Backend.Kind, reflect.TypeOf(v.Backend.Settings))
}

// ProviderOf returns the provider that backend chain selects by name, or "".
func ProviderOf(settings config.Settings) string {
	if c, ok := settings.(*chain.Config); ok {
		return c.Provider
	}
	return ""
}
