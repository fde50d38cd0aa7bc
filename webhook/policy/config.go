package policy

import (
	"cmp"
	"errors"
	"strconv"
	"strings"
	"time"

	"github.com/spokedns/spokedns/internal/setting"
	"github.com/spokedns/spokedns/webhook/policy/tree"
)

// Config contains the rules for publishing names.
type Config struct {
	Views     []View       `yaml:"views" help:"views, each for one audience, with its zones and rules"`
	Targets   tree.Targets `yaml:"targets" help:"what rules rewrite to, by name"`
	Overrides Overrides    `yaml:"overrides" help:"what annotations on an object may decide"`
	Names     Names        `yaml:"names" help:"who may publish which names"`
	Filters   Filters      `yaml:"externalDNSFilters" help:"which objects external-dns selects"`

	// Spelling is how messages name these settings. It has no effect on decisions.
	Spelling setting.Spelling `yaml:"-" json:"-"`
}

// View is one audience with its own zones and rules, such as "public" or "internal".
type View struct {
	Name  string        `yaml:"name" help:"name of the view; with several views it becomes part of set identifiers"`
	Zones []string      `yaml:"zones" help:"zones to publish into; optional with zonesFrom, domainFilter, or backend chain"`
	TTL   time.Duration `yaml:"ttl" help:"TTL of records that specify none, like 60 or 5m; default: the backend's"`
	Rules []Rule        `yaml:"rules" help:"the first matching rule applies; names that match no rule keep their own targets"`
	// Addresses limits the addresses of all records, whatever the rules decide.
	Addresses Addresses `yaml:"addresses" help:"the only addresses that the view may get: public, private, or a list of ranges; default: public if its zones are known to be public, and otherwise all"`
	// HasDefaultAddresses is true if public zones get only public addresses, although users have not set Addresses. That is nil if only the
	// DNS service knows which zones are public; see Facts.IsPublic.
	HasDefaultAddresses bool `yaml:"-" json:"-"`
	// Prefer moves names from one kind of object to another.
	Prefer []string `yaml:"prefer" help:"kinds of objects, as in rules: if several objects have one name, that of the first kind with an address is published; other kinds are treated as without a list"`
}

// Rule defines how the objects that it matches are published.
type Rule struct {
	Name   string        `yaml:"name" help:"shown in logs and reasons; optional"`
	Match  Match         `yaml:"match" help:"which objects the rule applies to; empty: all"`
	Action Action        `yaml:"action" help:"rewrite, keep or drop"`
	Target string        `yaml:"target" help:"name of the target to rewrite to"`
	TTL    time.Duration `yaml:"ttl" help:"TTL of the records, like 60 or 5m, instead of the object's own"`
	Share  *Share        `yaml:"share" help:"true: several clusters publish these names, and the answer has the records of all"`
	Ready  bool          `yaml:"ready" help:"an object is published only while it has ready endpoints, if another object or cluster has some"`

	EvenWithoutAddress bool `yaml:"evenWithoutAddress" help:"also publish objects that have no address of their own, such as IngressRoutes; only with rewrite"`
	KeepIPv6           bool `yaml:"keepIPv6" help:"publish the public IPv6 addresses of an object that has some, instead of the target's; only with rewrite"`
	// These fields are omitted from JSON if they are false, so that they do not change the stored fingerprints of other configurations.
	EvenWithoutObject bool `yaml:"evenWithoutObject" json:",omitempty" help:"also publish the names in match.hosts if no object requests them; only with rewrite"`
	KeepAliases       bool `yaml:"keepAliases" json:",omitempty" help:"keep the public addresses of a DNSEndpoint, and the CNAME of a DNSEndpoint or an ExternalName Service that points outside the view's zones; only with rewrite"`

	// Origin is the setting that implies the rule, such as "publish[0]". It is "" if users have written the rule at this position.
	Origin string `yaml:"-" json:"-"`
}

// OriginPublish is the Origin of the rule that drops what publish does not list, and the beginning of that of each entry.
const OriginPublish = "publish"

// RuleLabel returns how messages name the rule with an index and an Origin.
func RuleLabel(index int, origin string) string { return cmp.Or(origin, "rule "+strconv.Itoa(index+1)) }

// Share defines how a name is shared with other clusters.
type Share struct {
	Mode     ShareMode `yaml:"mode" default:"all" enum:"all,first" help:"all: the answer has the records of every cluster; first: only those of the cluster with the lowest priority"`
	Priority int       `yaml:"priority" help:"priority of this cluster in mode first; from 1"`
}

// ShareMode defines which clusters' records are in the answer.
type ShareMode string

// The modes of sharing.
const (
	ShareAll   ShareMode = "all"
	ShareFirst ShareMode = "first"
	shareOff   ShareMode = "off"
)

// SetWord parses the short form: true or false.
func (s *Share) SetWord(text string) error {
	switch strings.ToLower(text) {
	case "true":
		s.Mode = ShareAll
	case "false":
		s.Mode = shareOff
	default:
		return errors.New("must be true or false, or {mode: first, priority: 10}")
	}
	return nil
}

// Shares reports whether the rule shares names with other clusters.
func (r Rule) Shares() bool { return r.Share.orNil() != nil }

// orNil returns s, or nil if sharing is off.
func (s *Share) orNil() *Share {
	if s == nil || s.Mode == shareOff {
		return nil
	}
	return s
}

// Action is what a rule does with an object, or what was decided about a host.
type Action string

const (
	// Rewrite publishes a target's values instead of the object's own.
	Rewrite Action = "rewrite"
	// Keep publishes the object's own targets.
	Keep Action = "keep"
	// Drop excludes the object from the view.
	Drop Action = "drop"
	// Hold keeps the existing records unchanged, because required information is unavailable. It is only a result, and cannot be set in a
	// rule.
	Hold Action = "hold"
)

// Match selects objects. An object must match all fields that are set, and one entry of each list. Values are compared completely; "*"
// matches any characters, including dots. So "*.example.org" matches every name below example.org at any depth, but not example.org.
type Match struct {
	Kinds          []string          `yaml:"kinds" help:"kind of the object in lower case: ingress, service, httproute, crd (a DNSEndpoint), …"`
	Namespaces     []string          `yaml:"namespaces" help:"namespace of the object; * for any characters"`
	IngressClasses []string          `yaml:"ingressClasses" help:"class of the Ingress (default class included), Traefik router or HTTPProxy; * for any characters"`
	GatewayClasses []string          `yaml:"gatewayClasses" help:"class of a Gateway the route is attached to; * for any characters"`
	Gateways       []string          `yaml:"gateways" help:"a Gateway the route or VirtualService is attached to: NAMESPACE/NAME, or NAMESPACE/NAME/LISTENER; * for any characters"`
	Hosts          []string          `yaml:"hosts" help:"host names; *.example.org covers every name below example.org"`
	Labels         map[string]string `yaml:"labels" help:"labels the object must have, all of them; * for any value"`
	Annotations    map[string]string `yaml:"annotations" help:"annotations the object must have, all of them; * for any value"`
	TargetCIDRs    []string          `yaml:"targetCIDRs" help:"address ranges; one of the object's own addresses must lie in one of them"`
	Wildcard       *bool             `yaml:"wildcard" help:"true: only wildcard names, such as *.apps.example.org; false: only other names"`

	ServiceTypes       []string `yaml:"serviceTypes" help:"type of the Service, such as LoadBalancer"`
	LabelFilter        string   `yaml:"labelFilter" help:"selector for the object's labels, such as dns in (a, b)"`
	AnnotationFilter   string   `yaml:"annotationFilter" help:"selector for its annotations"`
	GatewayLabelFilter string   `yaml:"gatewayLabelFilter" help:"selector for the labels of a Gateway of the route"`

	// These are omitted from JSON if they are not set, so that they do not change the stored fingerprints of other configurations.
	Generated *bool `yaml:"generated" json:",omitempty" help:"true: only names that external-dns's fqdnTemplate has made for a Service or an Ingress; false: only other names"`
	Internal  *bool `yaml:"internal" json:",omitempty" help:"true: only internal names of Services, which are those of internal-hostname, of an internal load balancer, or of a headless Service's pods; false: only other names"`
}

// Overrides defines which annotations on objects are honoured. Their properties are never published.
type Overrides struct {
	Target *bool `yaml:"target" help:"honour webhook-target; on by default"`
	View   *bool `yaml:"view" help:"honour webhook-view; on by default"`
	TTL    *bool `yaml:"ttl" help:"honour webhook-ttl; on by default"`
	Share  *bool `yaml:"share" help:"honour webhook-share; off by default"`
	Prefer *bool `yaml:"prefer" help:"honour webhook-prefer; off by default"`
	Scout  *bool `yaml:"scout" help:"honour the annotations ip and ttl of another operator (docs/migrate/other-programs.md#bindy); off by default"`
}

// switches contains Overrides with the defaults applied.
type switches struct{ target, view, ttl, share, prefer, scout bool }

func (o Overrides) switches() switches {
	onByDefault := func(b *bool) bool { return b == nil || *b }
	offByDefault := func(b *bool) bool { return b != nil && *b }
	return switches{
		target: onByDefault(o.Target),
		view:   onByDefault(o.View),
		ttl:    onByDefault(o.TTL),
		share:  offByDefault(o.Share),
		prefer: offByDefault(o.Prefer),
		scout:  offByDefault(o.Scout),
	}
}
