package route53

import (
	"context"
	"errors"
	"maps"
	"strings"
	"sync"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/internal/hosted"
)

// Adjust implements backend.Adjuster, without network I/O. A CNAME of an AWS resource, or with the property alias, becomes an alias of type
// A and one of type AAAA. Websites in S3 have no IPv6 address, so they get only type A. If an alias is not possible, the CNAME is kept. An
// alias of a name in the zone gets the types that this name has in sets, or had when the zone was last listed, because Route 53 rejects an
// alias of a missing record. Every alias gets the default TTL, as in List, because Route 53 stores no TTL for it.
func (b *Backend) Adjust(_ context.Context, zone string, sets []backend.RRset) ([]backend.RRset, error) {
	isRequested := make(map[backend.Key]bool, len(sets))
	for i := range sets {
		isRequested[sets[i].Key] = true
	}
	typesAt := b.newTypeLookup(zone, sets)
	var errs []error
	out := make([]backend.RRset, 0, len(sets))
	for _, r := range sets {
		formed, err := b.adjust(zone, r, isRequested, typesAt)
		if err != nil {
			errs = append(errs, &backend.Error{Kind: backend.Rejected, Op: "route53: adjust", Zone: zone, Key: r.Key, Err: err})
			continue
		}
		out = append(out, formed...)
	}
	return out, errors.Join(errs...)
}

// adjust is Adjust for one RRset.
func (b *Backend) adjust(zone string, r backend.RRset, isRequested map[backend.Key]bool, typesAt typeLookup) ([]backend.RRset, error) {
	if err := checkOnlyZone(r, b.account.Found(zone).id); err != nil {
		return nil, err
	}
	becomesAlias, err := b.becomesAlias(zone, r)
	if err != nil {
		return nil, err
	}
	if !becomesAlias {
		formed, err := b.forms.withCanonicalAttrs(zone, r)
		return []backend.RRset{formed}, err
	}

	aliases := aliasesFor(zone, r, typesAt)
	for i, a := range aliases {
		if isRequested[a.Key] {
			return nil, errors.New("a CNAME that would become an alias, but " + a.Key.String() +
				" is requested as well; publish only one of them, or set property alias=false")
		}
		if aliases[i], err = b.forms.withCanonicalAttrs(zone, a); err != nil {
			return nil, err
		}
	}
	return aliases, nil
}

// aliasesFor returns the aliases that replace a CNAME, one for each address type.
func aliasesFor(zone string, cname backend.RRset, typesAt typeLookup) []backend.RRset {
	target, types := aliasTargetAndTypes(zone, cname, typesAt)
	if onlyType := cname.Attrs[attrAlias]; isAddressType(onlyType) { // alias=A or alias=AAAA
		types = []string{onlyType}
	}

	var aliases []backend.RRset
	for _, typ := range types {
		alias := cname
		alias.Type = typ
		alias.Values = []string{target}
		alias.Attrs = map[string]string{}
		maps.Copy(alias.Attrs, cname.Attrs)
		alias.Attrs[attrAlias] = yes
		aliases = append(aliases, alias)
	}
	return aliases
}

// aliasTargetAndTypes returns the name to which the aliases for a CNAME point, and the address types of that name.
func aliasTargetAndTypes(zone string, cname backend.RRset, typesAt typeLookup) (target string, types []string) {
	target = cname.Values[0]
	types = []string{"A", "AAAA"}
	if _, where := impliedZone(zone, cname.Name, target); where == inZone {
		if knownTypes := typesAt(target); len(knownTypes) > 0 {
			types = knownTypes
		}
	}

	// The CNAME of a website in S3 points to its own name and an endpoint: www.example.org.s3-website-eu-west-1.amazonaws.com.
	// The alias points to the endpoint alone.
	endpoint := strings.TrimPrefix(target, cname.Name+".")
	if isWebsite := zoneIn(bucketZones, endpoint) != ""; isWebsite {
		return endpoint, types[:1] // only A, because a website has no IPv6 address
	}
	return target, types
}

// becomesAlias reports whether the RRset is a CNAME that becomes an alias.
func (b *Backend) becomesAlias(zone string, r backend.RRset) (bool, error) {
	if r.Type != "CNAME" || len(r.Values) != 1 || b.forms.staysCNAME(zone, r) {
		return false, nil
	}
	given, isSet := r.Attrs[attrAlias]
	if isAddressType(given) { // alias=A or alias=AAAA
		return true, nil
	}
	if isSet {
		return parseBool(attrAlias, given)
	}
	return isAWSResource(r.Name, r.Values[0]) && !b.forms.PreferCNAME, nil
}

// typeLookup returns which of the types A and AAAA a name has.
type typeLookup func(name string) []string

// newTypeLookup returns a lookup that uses sets. For a name without addresses in sets, it uses the last listing of the zone.
func (b *Backend) newTypeLookup(zone string, sets []backend.RRset) typeLookup {
	requested := sync.OnceValue(func() addressTypes { return b.addressTypesIn(zone, sets) })
	listed := sync.OnceValue(func() addressTypes { return b.addressTypesIn(zone, hosted.Listed(b.driver, zone)) })
	return func(name string) []string {
		if types := requested().at(name); len(types) > 0 {
			return types
		}
		return listed().at(name)
	}
}

// addressTypes records which names have the types A and AAAA.
type addressTypes map[nameAndType]bool

type nameAndType struct{ name, typ string }

// addressTypesIn returns the address types of sets. A CNAME that becomes an alias has both.
func (b *Backend) addressTypesIn(zone string, sets []backend.RRset) addressTypes {
	found := addressTypes{}
	for _, r := range sets {
		isAlias, _ := b.becomesAlias(zone, r) // adjust reports an invalid property
		switch {
		case isAlias:
			found[nameAndType{r.Name, "A"}] = true
			found[nameAndType{r.Name, "AAAA"}] = true
		case isAddressType(r.Type):
			found[nameAndType{r.Name, r.Type}] = true
		}
	}
	return found
}

func (a addressTypes) at(name string) (types []string) {
	for _, typ := range []string{"A", "AAAA"} {
		if a[nameAndType{name, typ}] {
			types = append(types, typ)
		}
	}
	return types
}
