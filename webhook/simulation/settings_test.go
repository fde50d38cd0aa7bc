package simulation

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/spokedns/spokedns/internal/setting"
	"github.com/spokedns/spokedns/webhook/backend/rfc2136"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/policy"
)

const (
	parentZone = "example.org"
	childZone  = "sub.example.org"
	servers    = 4
)

const (
	permanentServer = 0 // every configuration has a view on it
	childZoneServer = 3 // it lacks the parent zone
)

// Reading the defaults from struct tags for each configuration would be slow.
var (
	defaultOptions = sync.OnceValue(config.Defaults)
	defaultBackend = sync.OnceValue(func() (c rfc2136.Config) {
		setting.Defaults(&c)
		return c
	})
)

// zonesOn returns the zones of a DNS server. Server 0 is in every configuration.
func zonesOn(server int) []string {
	zonesByServer := [servers][]string{
		0: {parentZone, childZone},
		1: {parentZone},
		2: {parentZone, childZone},
		3: {childZone},
	}
	return zonesByServer[server]
}

// serverAddress identifies a DNS server in a configuration. No connection to it is opened.
func serverAddress(server int) string { return fmt.Sprintf("127.0.0.1:%d", 5300+server) }

// labelFilter returns external-dns's --label-filter.
func (h *history) labelFilter() string {
	if h.Exclusion == byLabelFilter {
		return strings.TrimPrefix(h.Installation.LabelFilter+",!"+excludedLabel, ",")
	}
	return h.Installation.LabelFilter
}

// flags returns the flags of external-dns.
func (h *history) flags() []string {
	in := h.Installation
	flags := []string{"--provider=webhook", "--policy=" + cmp.Or(in.Policy, "sync")}
	add := func(name string, values ...string) {
		for _, value := range values {
			if value != "" {
				flags = append(flags, "--"+name+"="+value)
			}
		}
	}

	add("source", in.Sources...)
	add("managed-record-types", "A", "AAAA", "CNAME", "TXT")
	add("annotation-prefix", string(cmp.Or(in.Prefix, newerPrefix)))
	add("namespace", in.Namespace)
	add("label-filter", h.labelFilter())
	add("annotation-filter", in.AnnotationFilter)
	add("ingress-class", in.IngressClasses...)
	add("service-type-filter", in.ServiceTypes...)
	add("gateway-name", in.GatewayName)
	add("gateway-namespace", in.GatewayNamespace)
	add("gateway-label-filter", in.GatewayLabelFilter)
	add("txt-owner-id", in.Owner)
	add("txt-prefix", in.TXTPrefix)
	add("txt-suffix", in.TXTSuffix)
	add("txt-wildcard-replacement", in.WildcardReplacement)
	add("default-targets", in.DefaultTarget)

	if in.ForceDefault {
		flags = append(flags, "--force-default-targets")
	}
	if in.Template {
		add("fqdn-template", `{{with index .Labels "`+templateLabel+`"}}{{.}}.`+parentZone+`{{end}}`)
	}
	if in.NoRegistry {
		add("registry", "noop")
	}
	if in.EncryptionKey != "" {
		flags = append(flags, "--txt-encrypt-enabled", "--txt-encrypt-aes-key="+in.EncryptionKey)
	}
	if in.ListenerSets {
		flags = append(flags, "--gateway-listener-sets")
	}
	return flags
}

// file returns the webhook's configuration.
func (h *history) file(c configuration) *config.File {
	in := h.Installation
	f := &config.File{Targets: wrapped(c.Targets, in.Wrappers), Overrides: c.Overrides, Names: c.Names, Options: defaultOptions()}
	for _, v := range c.Views {
		f.Views = append(f.Views, h.view(v))
	}
	if c.Rails != nil {
		f.Rails = *c.Rails
	}
	// Allow only the regular namespaces, so that the objects in excludedNamespace are refused.
	if h.Exclusion == byRefusal && f.Names.Allow == nil {
		f.Names.Allow = []policy.Grant{{Namespaces: namespaces(), Hosts: []string{"*"}}}
	}

	f.Failover = !c.NoFailover
	f.Server.MaxWait = in.MaxWait
	f.Server.IdleWait = in.IdleWait
	if in.StateLease {
		f.Server.StateLease = "state"
	}
	if in.TwoReplicas || in.LocalView {
		f.Server.Lease = "leader"
	}

	externalDNS := &f.ExternalDNS
	externalDNS.TXTOwnerID = cmp.Or(in.Owner, externalDNS.TXTOwnerID)
	externalDNS.Namespace = in.Namespace
	externalDNS.TXTEncryptAESKey = in.EncryptionKey
	externalDNS.TXTPrefix = in.TXTPrefix
	externalDNS.TXTSuffix = in.TXTSuffix
	externalDNS.TXTWildcardReplacement = in.WildcardReplacement
	if in.NoRegistry {
		externalDNS.Registry = "noop"
	}

	f.Kubernetes.Kinds = h.watchedKinds()
	if in.AllKinds {
		f.Kubernetes.Kinds, f.Kubernetes.OptionalKinds = []string{"all"}, claim.OptionalKinds()
	}
	if in.Prefix == customPrefix {
		f.Kubernetes.AnnotationPrefix = string(customPrefix)
	}
	if !in.FiltersUnknown {
		f.Filters = h.filters()
	}
	return f
}

// watchedKinds returns the kinds of external-dns's sources that the webhook can watch.
func (h *history) watchedKinds() []string {
	return slices.DeleteFunc(slices.Concat(claim.Kinds(), claim.OptionalKinds()), func(kind string) bool {
		return !slices.Contains(h.Installation.Sources, claim.Source(kind))
	})
}

// filters repeats the flags of external-dns, as the chart does.
func (h *history) filters() policy.Filters {
	in := h.Installation
	f := policy.Filters{
		Sources:            in.Sources,
		LabelFilter:        h.labelFilter(),
		AnnotationFilter:   in.AnnotationFilter,
		IngressClasses:     in.IngressClasses,
		ServiceTypes:       in.ServiceTypes,
		GatewayName:        in.GatewayName,
		GatewayNamespace:   in.GatewayNamespace,
		GatewayLabelFilter: in.GatewayLabelFilter,
		ListenerSets:       in.ListenerSets,
	}
	if in.Namespace != "" {
		f.Namespaces = []string{in.Namespace}
	}
	if in.Prefix == bothPrefixes {
		f.AnnotationPrefixes = []string{string(newerPrefix), string(olderPrefix)}
	} else if in.Prefix != customPrefix {
		f.AnnotationPrefixes = []string{string(in.Prefix)}
	}
	return f
}

func (h *history) view(v viewSettings) config.View {
	settings := new(defaultBackend())
	settings.Servers = []string{serverAddress(v.Server)}
	out := config.View{
		View:      policy.View{Name: v.Name, Zones: zonesOn(v.Server), TTL: v.TTL, Rules: v.Rules, Prefer: v.Prefer, Addresses: v.Addresses},
		ZonesFrom: v.ZonesFrom, Backend: config.Section{Kind: "rfc2136", Settings: settings},
	}
	if v.Server == permanentServer {
		out.DomainFilter = h.Installation.DomainFilter
	}
	if v.ZonesFrom != nil {
		out.Zones = []string{parentZone}
	}
	if v.Server == permanentServer && h.Installation.LocalView {
		makeLocal(&out)
	}
	dropMatches := map[exclusion]policy.Match{
		byLabelRule:   {Labels: map[string]string{excludedLabel: "*"}},
		byAddressRule: {TargetCIDRs: []string{excludedRange}},
	}
	if match, found := dropMatches[h.Exclusion]; found && v.Server == permanentServer {
		out.Rules = append([]policy.Rule{{Match: match, Action: policy.Drop}}, out.Rules...)
	}
	return out
}

// check returns why a configuration is invalid, or contradicts the flags of external-dns.
func (h *history) check(c configuration) error {
	f := h.file(c)
	hasViewOn := func(server int) bool {
		return slices.ContainsFunc(c.Views, func(v viewSettings) bool { return v.Server == server })
	}
	switch {
	case !hasViewOn(permanentServer):
		return errors.New("external-dns would have to restart for other zones")
	case hasViewOn(childZoneServer) && !strings.HasSuffix(h.Installation.TXTPrefix, "."):
		return errors.New("the ownership record of the zone's own name would be outside the zone")
	case f.Policy().NeedsReadyEndpoints() && slices.ContainsFunc(c.Views, func(v viewSettings) bool { return v.TTL == 0 }):
		return errors.New("a new webhook would need the default TTL of five minutes to settle")
	case h.Installation.FiltersUnknown && f.Policy().IncludesWithoutAddress():
		return errors.New("evenWithoutAddress requires externalDNSFilters")
	}
	return errors.Join(f.Validate(), f.Options.Validate(), f.Consistent())
}

// valid reports whether a history that was shrunk can still run.
func (h *history) valid() bool {
	isInvalidObject := func(o object) bool {
		lacksTemplate := o.Templated && !h.Installation.Template
		lacksExclusion := o.Excluded && !h.excludes(o)
		hasOwnershipOutsideZone := slices.Contains(o.Hosts, parentZone) && !strings.HasSuffix(h.Installation.TXTPrefix, ".")
		return len(o.Hosts) == 0 || lacksTemplate || lacksExclusion || hasOwnershipOutsideZone
	}
	invalid := func(w world) bool {
		isForAll := func(g policy.Grant) bool { return len(g.Namespaces)+len(g.NamespaceLabels) == 0 }
		refusesNothing := h.Exclusion == byRefusal && slices.ContainsFunc(w.config.Names.Allow, isForAll)
		return refusesNothing || h.check(w.config) != nil || slices.ContainsFunc(w.objects, isInvalidObject)
	}
	return len(h.Installation.Sources) > 0 && !slices.ContainsFunc(h.worlds(), invalid)
}

// excludes reports whether h.Exclusion, the history's mechanism for keeping objects out of DNS, applies to an object.
func (h *history) excludes(o object) bool {
	switch h.Exclusion {
	case byRefusal:
		return o.Namespace == excludedNamespace
	case byAddressRule:
		return len(o.Addresses) == 1 && strings.HasPrefix(o.Addresses[0], "10.66.") // in excludedRange
	}
	return h.Exclusion != "" && o.Labels[excludedLabel] != ""
}

// excludesOn reports whether the Exclusion applies to the view on a server.
func (h *history) excludesOn(server int) bool {
	return server == permanentServer || h.Exclusion == byLabelFilter || h.Exclusion == byRefusal
}
