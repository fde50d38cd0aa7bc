package externaldns

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"sigs.k8s.io/external-dns/endpoint"
	upstream "sigs.k8s.io/external-dns/pkg/apis/externaldns"
	"sigs.k8s.io/external-dns/plan"

	"github.com/spokedns/spokedns/webhook/claim"
)

// Selection is what the flags of an external-dns select. It reads no objects.
type Selection struct {
	args       []string
	config     *upstream.Config
	filter     *endpoint.DomainFilter
	newerFlags newerFlags
}

// NewSelection returns the Selection of some flags of the latest release. Required flags can be missing.
func NewSelection(args []string) (*Selection, error) {
	const latestRelease = ""
	required := []string{"--provider=webhook", "--source=ingress", "--policy=sync"}
	return selectionOf(MergeFlags(args, required), latestRelease)
}

func selectionOf(args []string, release string) (*Selection, error) {
	// The parser is that of the external-dns that is linked into this program. Flags that later releases have changed are parsed
	// separately, and those that they have added are removed.
	args, newerFlags := parseNewerFlags(args, release)
	unknownToLinked := slices.Collect(maps.Keys(addedFlags()))
	config, err := parse(withoutFlags(args, unknownToLinked...))
	if err != nil {
		return nil, fmt.Errorf("flags of external-dns: %w", err)
	}
	filter := endpoint.NewDomainFilterWithOptions(
		endpoint.WithDomainFilter(config.DomainFilter),
		endpoint.WithDomainExclude(config.DomainExclude),
		endpoint.WithRegexDomainFilter(config.RegexDomainFilter),
		endpoint.WithRegexDomainExclude(config.RegexDomainExclude),
	)
	return &Selection{config: config, filter: filter, newerFlags: newerFlags, args: args}, nil
}

// Policy returns the --policy.
func (s *Selection) Policy() string { return s.config.Policy }

// Interval returns the --interval.
func (s *Selection) Interval() time.Duration { return s.config.Interval }

// DomainFlags returns the domain filters, for messages.
func (s *Selection) DomainFlags() string {
	var flags []string
	for _, name := range []string{"domain-filter", "exclude-domains", "regex-domain-filter", "regex-domain-exclusion"} {
		flags = WithValues(flags, name, FlagValues(s.args, name))
	}
	return strings.Join(flags, " ")
}

// Manages reports whether the domain filters select a host name.
func (s *Selection) Manages(host string) bool { return s.filter.Match(host) }

// ManagesRecord reports whether external-dns selects a record by its name and type.
func (s *Selection) ManagesRecord(host, recordType string) bool {
	return s.Manages(host) && plan.IsManagedRecord(recordType, s.config.ManagedDNSRecordTypes, s.config.ExcludeDNSRecordTypes)
}

// ExcludedBy returns the flags that keep external-dns from publishing a host of an object that it reads, or "".
func (s *Selection) ExcludedBy(c *claim.Claim, host string) string {
	nets := endpoint.NewTargetNetFilterWithExclusions(s.config.TargetNetFilter, s.config.ExcludeTargetNets)
	if s.newerFlags.targets.IsEnabled() {
		nets = s.newerFlags.targets
	}
	switch targets := c.TargetsOf(host); {
	case !s.Manages(host):
		return s.DomainFlags()
	case nets.IsEnabled() && len(targets) > 0 && !slices.ContainsFunc(targets, nets.Match):
		return "--target-net-filter or --exclude-target-net"
	}
	return ""
}

// IgnoredBy returns the flag that hides a field in which an object may have a host, or "". Another field can have the host, too.
func (s *Selection) IgnoredBy(c *claim.Claim, host string) string {
	switch {
	case s.config.IgnoreHostnameAnnotation && strings.Contains(annotation(c, "hostname")+annotation(c, "internal-hostname"), host):
		return "--ignore-hostname-annotation"
	case c.Kind == "ingress" && s.config.IgnoreIngressRulesSpec && !slices.Contains(c.OnlyInTLS, host):
		return "--ignore-ingress-rules-spec"
	case s.config.IgnoreIngressTLSSpec && slices.Contains(c.OnlyInTLS, host):
		return "--ignore-ingress-tls-spec"
	}
	return ""
}

// UnmanagedTypes returns the record types that an object requests for a host, and that --managed-record-types lacks.
func (s *Selection) UnmanagedTypes(c *claim.Claim, host string) (types []string) {
	for _, record := range c.Others[host] { // records other than addresses, each beginning with its type
		typ, _, _ := strings.Cut(record, " ")
		types = append(types, typ)
	}
	for _, target := range c.TargetsOf(host) {
		types = append(types, endpoint.SuitableType(target))
	}
	slices.Sort(types)
	return slices.DeleteFunc(slices.Compact(types), func(typ string) bool {
		return plan.IsManagedRecord(typ, s.config.ManagedDNSRecordTypes, s.config.ExcludeDNSRecordTypes)
	})
}

// annotation returns an annotation of external-dns. A claim only has the annotations with a prefix that external-dns reads.
func annotation(c *claim.Claim, name string) string {
	if value, has := c.Annotations[Prefix+name]; has {
		return value
	}
	return c.Annotations[AlphaPrefix+name]
}
