package policy

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/labels"

	"github.com/spokedns/spokedns/internal/setting"
	"github.com/spokedns/spokedns/internal/spelling"
	"github.com/spokedns/spokedns/webhook/claim"
)

// Filters repeats the flags with which external-dns selects objects. The objects that they exclude have no effect on any name.
type Filters struct {
	Sources            []string `yaml:"sources" help:"external-dns's --source; default: all kinds in kubernetes.kinds"`
	Namespaces         []string `yaml:"namespaces" help:"its --namespace; default: externalDNS.namespace"`
	LabelFilter        string   `yaml:"labelFilter" help:"its --label-filter"`
	AnnotationFilter   string   `yaml:"annotationFilter" help:"its --annotation-filter"`
	IngressClasses     []string `yaml:"ingressClasses" help:"its --ingress-class"`
	ServiceTypes       []string `yaml:"serviceTypes" help:"its --service-type-filter"`
	GatewayName        string   `yaml:"gatewayName" help:"its --gateway-name"`
	GatewayNamespace   string   `yaml:"gatewayNamespace" help:"its --gateway-namespace"`
	GatewayLabelFilter string   `yaml:"gatewayLabelFilter" help:"its --gateway-label-filter"`
	ListenerSets       bool     `yaml:"listenerSets" help:"its --gateway-listener-sets"`
	AnnotationPrefixes []string `yaml:"annotationPrefixes" help:"which of external-dns.kubernetes.io/ and external-dns.alpha.kubernetes.io/ it reads; default: both"`
}

// SelectedGateways returns a function that reports whether external-dns reads a Gateway, or nil if it reads all.
func (p *Policy) SelectedGateways() func(claim.Gateway) bool {
	f := p.filters
	if f.GatewayName == "" && f.GatewayNamespace == "" && f.GatewayLabelFilter == "" {
		return nil
	}
	return func(g claim.Gateway) bool { return f.gatewayFilter([]claim.Gateway{g}, false) == nil }
}

// filtersField is the name of Filters in the configuration.
const filtersField = "externalDNSFilters"

func (f Filters) validate(errs *setting.Errors) {
	validateSelectors(filtersField, f.LabelFilter, f.AnnotationFilter, f.GatewayLabelFilter, errs)
	for i, prefix := range f.AnnotationPrefixes {
		if prefix != newerPrefix && prefix != olderPrefix {
			errs.Add(fmt.Sprintf("%s.annotationPrefixes[%d]", filtersField, i), prefix,
				"must be "+newerPrefix+" or "+olderPrefix+"; another prefix belongs into kubernetes.annotationPrefix")
		}
	}
	known := []string{"pod", "node"} // these sources are not watched, and could be mistaken for misspellings
	for _, kind := range slices.Concat(claim.Kinds(), claim.OptionalKinds()) {
		known = append(known, claim.Source(kind))
	}
	for i, source := range f.Sources {
		// external-dns has more sources, whose objects are not watched.
		meant := spelling.Nearest(source, known)
		if meant != "" && meant != source && spelling.Edits(source, meant) <= maxTypos {
			errs.Add(fmt.Sprintf("%s.sources[%d]", filtersField, i), source, "must be a source of external-dns; did you mean "+meant+"?")
		}
	}
}

// filters are compiled Filters.
type filters struct {
	Filters
	selectors
}

// compile compiles valid filters.
func (f Filters) compile() *filters {
	return &filters{f, parseSelectors(f.LabelFilter, f.AnnotationFilter, f.GatewayLabelFilter)}
}

// IncludesWithoutAddress reports whether a rule publishes objects that have no address.
func (p *Policy) IncludesWithoutAddress() bool { return p.includesWithoutAddress }

// FilteredBy returns the setting because of which external-dns would not report a host of a claim even if it had an address, or "".
func (p *Policy) FilteredBy(c *claim.Claim, host string) string {
	fields := p.ExcludingFilters(c, host)
	if fields == nil {
		return ""
	}
	return filtersField + "." + strings.Join(fields, " and ")
}

// ExcludingFilters returns the fields of externalDNSFilters that FilteredBy describes. A route can have one for each of its Gateways.
func (p *Policy) ExcludingFilters(c *claim.Claim, host string) []string {
	f := p.filters
	excludes := func(list []string, value string) bool { return len(list) > 0 && !slices.Contains(list, value) }
	var field string
	switch {
	case excludes(f.Sources, claim.Source(c.Kind)):
		field = "sources"
	case excludes(f.Namespaces, c.Namespace):
		field = "namespaces"
	case !f.labels.Matches(labels.Set(c.Labels)):
		field = "labelFilter"
	case !f.annotations.Matches(labels.Set(c.Annotations)):
		field = "annotationFilter"
	case c.Kind == "ingress" && excludes(f.IngressClasses, c.IngressClass):
		field = "ingressClasses"
	case c.HasDefaultClass && len(f.IngressClasses) > 0:
		field = "ingressClasses" // external-dns does not know the default class
	case c.Kind == "service" && excludes(f.ServiceTypes, cmp.Or(c.ServiceType, "LoadBalancer")):
		field = "serviceTypes"
	case strings.HasPrefix(claim.Source(c.Kind), "istio-"): // the filters only apply to Gateways of the Gateway API
		return nil
	default:
		return f.gatewayFilter(c.HostGateways[host], c.LacksAddress(host))
	}
	return []string{field}
}

// gatewayFilter returns the settings that exclude the Gateways, or nil if a Gateway passes the filters or the list is empty. The setting
// listenerSets only excludes hosts without an address, because it is also false if the user has not configured the filters at all.
func (f *filters) gatewayFilter(gateways []claim.Gateway, withoutAddress bool) []string {
	var fields []string
	for _, g := range gateways {
		switch {
		case f.GatewayName != "" && g.Name != f.GatewayName:
			fields = append(fields, "gatewayName")
		case f.GatewayNamespace != "" && g.Namespace != f.GatewayNamespace:
			fields = append(fields, "gatewayNamespace")
		case !g.Missing && !f.gatewayLabels.Matches(labels.Set(g.Labels)):
			fields = append(fields, "gatewayLabelFilter")
		case g.ListenerSet && !f.ListenerSets && withoutAddress:
			fields = append(fields, "listenerSets")
		default:
			return nil
		}
	}
	return sortedSet(fields)
}
