package policy

import (
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/spokedns/spokedns/internal/idn"
	"github.com/spokedns/spokedns/internal/setting"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy/recordvalue"
)

// Takeover allows a namespace to replace the records of a host that have no owner.
type Takeover struct {
	Host      string `yaml:"host" help:"the exact name; *.example.org is only the wildcard record"`
	Namespace string `yaml:"namespace" help:"namespace of the object that may take it over; empty for a name that the configuration itself requests, as with hosts"`
}

// maxTakeovers keeps the memory of the used entries small enough for a Lease.
const maxTakeovers = 1000

// IsFor reports whether the entry applies to an object, or to the configuration.
func (t Takeover) IsFor(object claim.Ref) bool {
	if t.Namespace == "" {
		return object == configurationRef()
	}
	return object.Namespace == t.Namespace
}

// AllowsTakeover reports whether Names.TakeOver lists a host for one of the objects for which a decision publishes it.
func (p *Policy) AllowsTakeover(d *Decision) bool {
	t, isListed := p.takeovers[d.Host]
	return isListed && slices.ContainsFunc(d.Claims, func(c *claim.Claim) bool {
		isRefused := func(r Refusal) bool { return r.Claim.Ref == c.Ref }
		isLeftOut := d.Detail != nil && (slices.Contains(d.Detail.Dropped, c.Ref) || slices.ContainsFunc(d.Detail.Refused, isRefused))
		return t.IsFor(c.Ref) && !isLeftOut
	})
}

// canonical returns the entry with its host in the form of records.
func (t Takeover) canonical() (_ Takeover, err error) {
	if t.Host, err = idn.ASCII(t.Host); err == nil {
		t.Host, err = backend.Name(t.Host)
	}
	return t, err
}

// Takeovers returns the entries of Names.TakeOver by their canonical hosts. The caller must not modify the map.
func (p *Policy) Takeovers() map[string]Takeover { return p.takeovers }

func compileTakeovers(entries []Takeover) map[string]Takeover {
	byHost := map[string]Takeover{}
	for _, t := range entries {
		t, _ = t.canonical()
		byHost[t.Host] = t
	}
	return byHost
}

func validateTakeovers(path string, entries []Takeover, errs *setting.Errors) {
	if len(entries) > maxTakeovers {
		errs.Add(path, fmt.Sprint(len(entries), " entries"), fmt.Sprintf("must be at most %d; remove those that have been used", maxTakeovers))
	}
	isListed := map[string]bool{}
	for i, written := range entries {
		at := fmt.Sprintf("%s[%d]", path, i)
		switch t, err := written.canonical(); {
		case err != nil, !isExactName(t.Host):
			errs.Add(at+".host", written.Host, "must be one complete name without a pattern, such as shop.example.org")
		case isListed[t.Host]:
			errs.Add(at+".host", written.Host, "must be listed only once, with the one namespace that may take it over")
		default:
			isListed[t.Host] = true
		}
		if written.Namespace != "" && len(validation.IsDNS1123Label(written.Namespace)) > 0 {
			errs.Add(at+".namespace", written.Namespace, "must be the name of one namespace: lower-case letters, digits and hyphens")
		}
	}
}

// isExactName reports whether a canonical name has several labels, and only those characters that the names of records usually have.
func isExactName(name string) bool {
	name = strings.TrimPrefix(name, "*.")
	return strings.Contains(name, ".") && recordvalue.ConsistsOf(name, recordvalue.HostBytes+".")
}
