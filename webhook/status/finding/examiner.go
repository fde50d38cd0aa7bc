package finding

import (
	"cmp"
	"slices"
	"strings"
	"sync"

	"github.com/spokedns/spokedns/internal/spelling"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/policy/recordvalue"
)

// Installation is what findings depend on, besides the rules and the objects.
type Installation struct {
	Keys
	Flags             Flags // nil if they are unknown
	ReadsListenerSets bool
	Attachment        func(route claim.Ref, host string) claim.Attachment // nil if the Gateways are unknown
	IngressClasses    func() []string                                     // nil if they are unknown
}

// Flags is what the flags of external-dns select. A running webhook only knows them from the chart.
type Flags interface {
	// ManagesRecord reports whether external-dns selects a record by its name and type.
	ManagesRecord(host, recordType string) bool
	// ExcludedBy returns the flag that excludes a host of an object, or "".
	ExcludedBy(c *claim.Claim, host string) string
	// IgnoredBy returns the flag that hides a field in which an object may have a host, or "".
	IgnoredBy(c *claim.Claim, host string) string
	// UnmanagedTypes returns the record types that an object requests for a host, and that external-dns does not manage.
	UnmanagedTypes(c *claim.Claim, host string) []string
}

// Evidence is whether external-dns reports a host. A report disproves the causes that depend on its release, or on unknown fields.
type Evidence int

// The kinds of evidence.
const (
	Unreported Evidence = iota
	Reported
)

// Examiner examines the objects of one moment. It is safe for concurrent use.
type Examiner struct {
	installation Installation
	rules        *policy.Policy
	flags        Flags
	survey       func() *survey
}

// NewExaminer returns an Examiner. If flags is nil, it uses those of the installation. If objects is nil, it omits the findings that
// need a pass over all objects. Otherwise it makes that pass at most once.
func NewExaminer(in Installation, rules *policy.Policy, flags Flags, objects claim.Facts) *Examiner {
	return &Examiner{in, rules, cmp.Or(flags, in.Flags), sync.OnceValue(func() *survey { return surveyOf(in.Keys, objects) })}
}

// NoHost is the host with which Why examines an object that requests none.
const NoHost = ""

// NoHostReason describes such an object if no Finding does.
const NoHostReason = "external-dns finds no host name in its spec, its annotations or its listeners"

// Why returns why a host is not published for an object. It does not apply the rules of the views.
func (e *Examiner) Why(c *claim.Claim, host string, evidence Evidence) Finding {
	f, role := Finding{}, notPublished
	if requests(c, host) {
		f.Kind, f.Reason = e.whyNotPublished(c, host, evidence)
	} else {
		f, role = e.installation.whyNotRequested(c, host), notRequested
	}
	if f.Kind == None {
		return Finding{}
	}
	f.Object, f.role = c.Ref, role
	return f
}

// Remarks returns the parts of an object that have no effect, or a surprising one.
func (e *Examiner) Remarks(c *claim.Claim) []Finding {
	if c.IsTerminating { // nobody needs to correct it
		return nil
	}
	all := e.installation.remarks(c, func(key metadataKey) bool { return e.survey().unusedKeys[key] })
	if c.HidesLoadBalancer && len(c.Hosts) > 0 {
		const reason = "external-dns uses its spec.externalIPs, and ignores the address of its load balancer"
		all = append(all, Finding{Kind: Mistake, Reason: reason, Object: c.Ref})
	}
	return all
}

// AllRemarks returns the Remarks of the objects that external-dns reads.
func (e *Examiner) AllRemarks(objects claim.Facts) (all []Finding) {
	for c := range claim.All(objects) {
		if e.rules.ExcludingFilters(c, NoHost) == nil {
			all = append(all, e.Remarks(c)...)
		}
	}
	return all
}

// Requesters returns the objects that request exactly this host, whether or not a Gateway serves it. objects may be nil.
func Requesters(objects claim.Facts, host string) []*claim.Claim {
	if objects == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(objects.ByHost(host)), func(c *claim.Claim) bool { return !requests(c, host) })
}

func requests(c *claim.Claim, host string) bool {
	return c.Names(host) || slices.Contains(c.Unserved, host)
}

// whyNotPublished returns the first cause. An exclusion comes first, because nothing needs to be corrected in an excluded object.
func (e *Examiner) whyNotPublished(c *claim.Claim, host string, evidence Evidence) (Kind, string) {
	var attachment claim.Attachment
	isGatewayUnreadable := c.Unknown != "" && !c.Unconfirmed
	knowsGateways := e.installation.Attachment != nil && !isGatewayUnreadable
	if knowsGateways {
		attachment = e.installation.Attachment(c.Ref, host)
	}
	if kind, reason := e.exclusion(c, host, attachment, evidence); kind != None {
		return kind, reason
	}

	isRedirect := host == NoHost && attachment.Rejected == "" // it serves all hosts of its listeners, and requests none
	switch {
	case c.Names(host):
		return e.obstacle(c, host, attachment, evidence)
	case knowsGateways && !isRedirect:
		return NoGateway, "no Gateway accepts it: " + cmp.Or(attachment.Rejected, "check its Accepted condition")
	}
	return None, ""
}

// obstacle returns what keeps external-dns from publishing one of the Hosts of an object that it reads.
func (e *Examiner) obstacle(c *claim.Claim, host string, attachment claim.Attachment, evidence Evidence) (Kind, string) {
	if why := e.missingClass(c); why != "" {
		return NoClass, why
	}
	if e.flags != nil {
		if types := e.flags.UnmanagedTypes(c, host); len(types) > 0 {
			return MissingFlag, "external-dns does not manage the requested type " + strings.Join(types, ", ") +
				": check --managed-record-types (" + inChart + "managedRecordTypes) and --exclude-record-types"
		}
	}
	if evidence == Reported {
		return None, ""
	}

	for _, record := range c.Others[host] {
		typ, value, _ := strings.Cut(record, " ")
		if why := recordvalue.WhyInvalid(typ, value); why != "" {
			return InvalidValue, why
		}
	}
	switch {
	case attachment.ListenerSet != "" && !e.installation.ReadsListenerSets:
		return MissingFlag, "external-dns reads ListenerSet " + attachment.ListenerSet + " " + onlyWithListenerSets
	case attachment.Rejected != "" && len(c.TargetsOf(host)) == 0:
		return NoAddress, "it has no address, and " + attachment.Rejected
	case len(c.Annotations) > 0 && !isHost(host): // external-dns passes on whatever the annotation hostname has
		f := e.installation.whyNotRequested(c, NoHost)
		return f.Kind, f.Reason
	}
	return None, ""
}

// missingClass describes the class of an Ingress without an address, if that class does not exist. Some controllers need no IngressClass.
func (e *Examiner) missingClass(c *claim.Claim) string {
	if c.Kind != "ingress" || !c.Pending {
		return ""
	}
	var classes []string
	if e.installation.IngressClasses != nil {
		classes = e.installation.IngressClasses()
	}
	switch {
	case slices.Contains(classes, c.IngressClass):
		return ""
	case len(classes) == 0:
		if doubt := e.rules.ClassDoubt(c.IngressClass); doubt != "" {
			return "it has no address, and its class is " + c.IngressClass + ": " + doubt
		}
		return ""
	case c.IngressClass == "":
		return "it has no address and no ingressClassName, and no IngressClass is the default"
	}
	return "it has no address, and its IngressClass " + c.IngressClass + " does not exist" + spelling.Suggest(c.IngressClass, classes)
}
