package policy

import (
	"strings"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/internal/tenancy"
	"github.com/spokedns/spokedns/webhook/backend/intree"
	"github.com/spokedns/spokedns/webhook/policy/retention"
)

// answerSummary is what a host has in one view, or would have, as texts that can be compared.
type answerSummary struct {
	hasAddress bool // even if it is not known yet
	addresses  []string
	settings   []string // the set identifiers and provider settings of the addresses
	others     []string // as in claim.Claim.Others
}

func (a *answerSummary) addRecord(e *endpoint.Endpoint, setID string) {
	if !isAddressType(e.RecordType) {
		for _, value := range e.Targets {
			a.others = append(a.others, e.RecordType+" "+strings.Trim(value, `".`))
		}
		return
	}
	a.addAddresses(e.Targets, setID, e.ProviderSpecific)
}

func (a *answerSummary) addRequest(req *requestInView) {
	c, name := req.claim, req.host.name
	if req.ruling(endpoint.RecordTypeTXT).Result != retention.Excluded {
		for _, record := range c.Others[name] {
			typ, value, _ := strings.Cut(record, " ")
			a.others = append(a.others, typ+" "+strings.Trim(value, `".`))
		}
	}
	if c.OnlyBeside(name) || req.ruling(addressTypes).Result == retention.Excluded {
		return
	}
	values := req.rewrittenValues()
	if values == nil {
		values = req.host.run.policy.withTranslations(req.targets)
	}
	properties := withoutOverrides(fromAnnotations(c.Annotations), false)
	for _, p := range c.ProviderProperties[name] {
		properties = appendProperty(properties, p.Name, p.Value)
	}
	for _, id := range c.SetIDsOf(name) {
		_, id = req.host.run.splitSetID(name, id)
		a.addAddresses(req.view.addresses.filter(endpoint.RecordTypeA, values), id, properties)
	}
}

func (a *answerSummary) addAddresses(values []string, setID string, properties endpoint.ProviderSpecific) {
	a.hasAddress, a.addresses, a.settings = true, append(a.addresses, values...), append(a.settings, setID)
	for _, p := range properties {
		a.settings = append(a.settings, intree.CurrentName(p.Name)+"="+p.Value)
	}
}

// match compares a requested answer with the published one.
func (a *answerSummary) match(published *answerSummary) tenancy.Match {
	switch {
	case a.hasAddress != published.hasAddress:
		return tenancy.Differs
	case !includes(a.addresses, published.addresses), !published.hasAddress && !includes(a.others, published.others):
		return tenancy.SameViews
	case isSameSet(a.addresses, published.addresses) && isSameSet(a.others, published.others) && isSameSet(a.settings, published.settings):
		return tenancy.Identical
	}
	return tenancy.Includes
}

func isSameSet(a, b []string) bool { return includes(a, b) && includes(b, a) }
