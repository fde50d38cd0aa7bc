// Package policy decides which records are published: for every host name and view, whether its records are kept, rewritten or dropped, and
// why.
//
// It is pure: Adjust takes the endpoints that external-dns has found and the facts about their objects, and returns the endpoints to
// publish and one Decision for each view and host. It reads no clock and does no I/O, so every decision can be tested without a cluster.
//
// Missing information never removes records. If a decision depends on it, the host is held: its published records are kept unchanged, and
// other hosts are not affected.
//
// # For contributors
//
// Three types hold the state, each for as long as it is valid. Each points to the one before it, and does not know the one after it:
//
//   - run is one call: the facts, and the lookups that all hosts share.
//   - host is one name: the records that external-dns reports, and a request for each object that has the name.
//   - hostInView is that name in one view. It has a requestInView for each request, with the outcomes of the view's rules.
//
// Parts.decideHost takes these steps for each name:
//
//  1. host.init finds the requests, refuses those that may not use the name (contest), and gives each its state (classify).
//  2. hostInView.decide applies the rules to each request (ruling.go), and combines the outcomes to a verdict (verdict.go).
//  3. A publisher converts the verdict to endpoints. If it holds existing records, a review asks package retention which of them stay.
//  4. hostInView.decision describes the verdict for users.
//
// Parts.Review takes the first three steps, and then makes a review of its record. Parts.Excludes takes the first step, and then applies
// the rules to one request.
package policy

import (
	"fmt"
	"slices"
	"time"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy/health"
	"github.com/spokedns/spokedns/webhook/policy/ruleedit"
	"github.com/spokedns/spokedns/webhook/policy/tree"
)

// Policy is a compiled Config. It is immutable and safe for concurrent use.
type Policy struct {
	views        []view
	viewNames    []string // in the order of the configuration
	targets      map[string]*answer
	overrides    switches
	exclusive    bool // a name can only be used by one namespace
	knownClasses bool // hold Ingresses with an unknown class

	fromCertificates bool // hosts that objects only imply count like all others

	classesInRules  []string         // the classes of Ingresses that rules mention
	gatewaysInRules []gatewayPattern // the Gateways and listeners that rules mention
	grants          []grant          // nil: every namespace may publish every name
	takeovers       map[string]Takeover
	filters         *filters

	includesWithoutAddress bool                // a rule has evenWithoutAddress
	listed                 map[string][]string // the views in which rules with evenWithoutObject list a host

	config      Config
	selections  []ruleedit.Rule
	fingerprint string
}

// New validates and compiles the configuration. It returns joined setting.Error values, with paths such as
// "views[0].rules[1].match.targetCIDRs[0]".
func New(c Config) (*Policy, error) {
	if err := c.Validate(); err != nil {
		return nil, err
	}
	return compile(c), nil
}

// Views returns the names of the views in the order of the configuration.
func (p *Policy) Views() []string { return p.viewNames }

// Fingerprint returns a text that differs between configurations.
func (p *Policy) Fingerprint() string { return p.fingerprint }

// ReadsLabel reports whether a rule depends on this label of objects. Other labels need not be kept in memory.
func (p *Policy) ReadsLabel(key string) bool {
	readsKey := func(r *rule) bool {
		return hasKey(r.labels, key) || usesKey(key, r.selectors.labels, r.selectors.gatewayLabels)
	}
	return p.anyRule(readsKey) || usesKey(key, p.filters.labels, p.filters.gatewayLabels)
}

// ReadsAnnotation reports whether a rule depends on this annotation of objects. The annotations of external-dns and of the hub-and-spoke
// operator are also used, but not reported.
func (p *Policy) ReadsAnnotation(key string) bool {
	readsKey := func(r *rule) bool { return hasKey(r.annotations, key) || usesKey(key, r.selectors.annotations) }
	return p.anyRule(readsKey) || usesKey(key, p.filters.annotations)
}

// RestrictsNamespaces reports whether there are restrictions on which namespace may publish a name.
func (p *Policy) RestrictsNamespaces() bool { return p.exclusive || p.grants != nil }

// Shares reports whether names may be shared with other clusters.
func (p *Policy) Shares() bool {
	return p.overrides.share || p.anyRule(func(r *rule) bool { return r.share != nil })
}

func (p *Policy) anyRule(matches func(*rule) bool) bool {
	for i := range p.views {
		for j := range p.views[i].rules {
			if matches(&p.views[i].rules[j]) {
				return true
			}
		}
	}
	return false
}

// view returns the view with this name. A view that the configuration lacks has no rules.
func (p *Policy) view(name string) *view {
	if i := slices.Index(p.viewNames, name); i >= 0 {
		return &p.views[i]
	}
	return &view{name: name}
}

// Facts is the information for a decision in addition to the endpoints, all of the same moment.
type Facts struct {
	// Claims contains the objects that request host names. nil: objects are not watched, and only the endpoints' labels and targets are
	// used.
	Claims claim.Facts
	// Targets is the state of the targets. nil: nothing is known but their settings.
	Targets *tree.Tree
	// AcceptsEditedTargets lets these rules use the targets of a later configuration.
	AcceptsEditedTargets bool
	// WithoutAddress are the hosts that objects without an address request, sorted. They are decided even if they have no endpoint.
	// A name that is published and rewritten stays so while its object waits for an address.
	WithoutAddress []string
	// Published returns the endpoints that exist in the view's zones for the canonical name, as in the response to GET /records. It is only
	// called if a name must be held. nil: they are unknown, and holding a name is an UnpublishedError.
	Published func(view, name string) []*endpoint.Endpoint
	// RecordObject returns the object for which a record of the view is published, such as "ingress/shop/front". setID is without the view's
	// part, as SplitSetID returns it. nil: all are unknown.
	RecordObject func(view, name, typ, setID string) (object string, known bool)
	// IsOfOtherCluster reports whether another owner ID has a record, which is given as for RecordObject. nil: none has.
	IsOfOtherCluster func(view, name, typ, setID string) bool
	// Encrypted reports whether RecordObject lacks the objects of a name, because its ownership records are encrypted. nil: none is.
	Encrypted func(view, name string) bool

	// NamespaceLabels returns the labels of a namespace, and whether they are known. nil: all are unknown.
	NamespaceLabels func(namespace string) (labels map[string]string, known bool)
	// IngressClasses are those of the cluster; nil: they cannot be read. If the class of an Ingress is missing, it may be misspelt. Many
	// clusters have no IngressClasses at all, and then every class is allowed.
	IngressClasses []string
	// LastDefaultClass is the default IngressClass, even if it was deleted since; "": there has been none.
	LastDefaultClass string
	// Ready returns the health of the Services behind a host of a claim. nil: they are not watched.
	Ready func(c *claim.Claim, host string, ttl time.Duration) health.State
	// ReadyUnknown is a message about why Ready has no information, and about the consequences. It is "" if Ready works.
	ReadyUnknown string
	// Covers reports whether the canonical name is in a zone of the view. nil: views have only the zones of the configuration.
	Covers func(view, name string) bool
	// Unreadable reports whether the view's zone for the name cannot be read now. That view then gets no decision and no endpoints for the
	// name, and other views are not affected. nil: all zones can be read.
	Unreadable func(view, name string) bool
	// IsPublic reports whether the DNS service has shown that the view's zone for the name is on the Internet. nil: that is unknown.
	IsPublic func(view, name string) bool
	// Local reports whether each replica has its own copy of a view. Its names then only depend on the objects. nil: no view is local.
	Local func(view string) bool
	// IsApex reports whether the canonical name is a zone of any view. nil: views have only the zones of the configuration.
	IsApex func(name string) bool
	// Owners is the last result of Parts.Owners, of this replica or of the leader.
	Owners Owners
	// Now is the time of the decision. DeleteAfter is how long a name stays as it is before it passes to another namespace.
	Now         time.Time
	DeleteAfter time.Duration
	// AssumesAges means that the objects are not created yet, so that it is unknown which of two equally old ones will come first.
	AssumesAges bool
	// RestoreEnds is until when the objects of existing records may still be restored. It is zero afterwards.
	RestoreEnds time.Time
	// Interrupted is why Claims may lack the latest changes; "": Claims is up to date.
	Interrupted string
	// Dangling is the result of Parts.Edits. The names that these edits would change are held.
	Dangling []ruleedit.Dangling
	// ConfirmedEdit reports whether a user has confirmed the effect of one of these edits on a name. nil: no name is confirmed.
	ConfirmedEdit func(view, name, ground string) bool
	// Reverted reports whether a record was published by a change of the configuration that is undone now. typ is "" for A, AAAA and CNAME.
	// nil: no record was.
	Reverted func(view, name, typ, setID string) bool
}

// objectOf returns the object in the ownership record of a record. setID is without the view's part.
func (f *Facts) objectOf(view, name, typ, setID string) (object string, known bool) {
	if f.RecordObject == nil {
		return "", false
	}
	return f.RecordObject(view, name, typ, setID)
}

// Result is the result of Adjust.
type Result struct {
	// Endpoints are the records to publish, sorted by name, type and set identifier. They are new, but may share slices and maps with the
	// input, which must not be modified.
	Endpoints []*endpoint.Endpoint
	// Decisions contains one Decision for each view and host, sorted by host and then in the order of the views. Hosts outside the zones of
	// all views have none. Decisions about names that are invalid in DNS come first, and have no view.
	Decisions []Decision
	// Outside are the hosts outside the zones of all views, each with an object that requests it, such as "ingress/shop/front".
	Outside []Outside
}

// Outside is a host that is in no zone of any view.
type Outside struct{ Host, Object string }

// UnpublishedError is returned if a host must be held, but its published records are unknown. The caller must try again later, and change
// nothing until then.
type UnpublishedError struct {
	View, Host string
	Reason     string // why the host has to be held
}

// Error returns the view, the host and why it must be held.
func (e *UnpublishedError) Error() string {
	return fmt.Sprintf("policy: view %s: %s must be held, but its existing records are unknown: %s", e.View, e.Host, e.Reason)
}

// Adjust decides which endpoints are published. It does not modify the input. The result does not depend on the order of endpoints, nor on
// which of several claims their labels and properties come from. The only possible error is *UnpublishedError.
func (p *Policy) Adjust(in []*endpoint.Endpoint, f Facts) (Result, error) {
	return p.InParts(f).Adjust(in, f.WithoutAddress)
}
