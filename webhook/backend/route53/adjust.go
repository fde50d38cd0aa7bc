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
	inSets := make(map[backend.Key]bool, len(sets))
	for i := range sets {
		inSets[sets[i].Key] = true
	}
	types := b.typesOf(zone, sets)
	var errs []error
	out := make([]backend.RRset, 0, len(sets))
	for _, r := range sets {
		formed, err := b.adjust(zone, r, inSets, types)
		if err != nil {
			errs = append(errs, &backend.Error{Kind: backend.Rejected, Op: "route53: adjust", Zone: zone, Key: r.Key, Err: err})
			continue
		}
		out = append(out, formed...)
	}
	return out, errors.Join(errs...)
}

// adjust is Adjust for one RRset.
func (b *Backend) adjust(zone string, r backend.RRset, inSets map[backend.Key]bool, types func(string) []string) ([]backend.RRset, error) {
	if err := checkOnlyZone(r, b.account.Found(zone).id); err != nil {
		return nil, err
	}
	aliases, err := b.aliases(zone, r, types)
	if err != nil {
		return nil, err
	}
	if aliases == nil {
		formed, err := b.forms.withCanonicalAttrs(zone, r)
		return []backend.RRset{formed}, err
	}
	for i, a := range aliases {
		if inSets[a.Key] {
			return nil, errors.New("a CNAME that would become an alias, but " + a.Key.String() +
				" is requested as well; publish only one of them, or set property alias=false")
		}
		if aliases[i], err = b.forms.withCanonicalAttrs(zone, a); err != nil {
			return nil, err
		}
	}
	return aliases, nil
}

// aliases returns the aliases that replace a CNAME, nil if it is kept.
func (b *Backend) aliases(zone string, r backend.RRset, typesOf func(name string) []string) ([]backend.RRset, error) {
	alias, err := b.becomesAlias(zone, r)
	if !alias || err != nil {
		return nil, err
	}

	types := []string{"A", "AAAA"}
	target := r.Values[0]
	if _, where := impliedZone(zone, r.Name, target); where == inZone {
		if targetTypes := typesOf(target); len(targetTypes) > 0 {
			types = targetTypes
		}
	}
	if endpoint := strings.TrimPrefix(target, r.Name+"."); zoneIn(bucketZones, endpoint) != "" {
		types = types[:1] // only A, because a website has no IPv6 address
		target = endpoint
	}
	if onlyType := r.Attrs[attrAlias]; isAliasType(onlyType) {
		types = []string{onlyType}
	}

	var out []backend.RRset
	for _, typ := range types {
		a := r
		a.Type = typ
		a.Values = []string{target}
		a.Attrs = map[string]string{}
		maps.Copy(a.Attrs, r.Attrs)
		a.Attrs[attrAlias] = yes
		out = append(out, a)
	}
	return out, nil
}

// becomesAlias reports whether the RRset is a CNAME that becomes an alias.
func (b *Backend) becomesAlias(zone string, r backend.RRset) (bool, error) {
	if r.Type != "CNAME" || len(r.Values) != 1 || b.forms.staysCNAME(zone, r) {
		return false, nil
	}
	given, isSet := r.Attrs[attrAlias]
	if isAliasType(given) {
		return true, nil
	}
	if isSet {
		return parseBool(attrAlias, given)
	}
	return isAWSResource(r.Name, r.Values[0]) && !b.forms.PreferCNAME, nil
}

// isAliasType reports whether a value of the property alias requests an alias of only one type.
func isAliasType(value string) bool { return isAddressType(value) }

// typesOf returns a function that returns which of the types A and AAAA a name has in sets. If it has neither, the last listing counts.
func (b *Backend) typesOf(zone string, sets []backend.RRset) func(name string) []string {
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
