package content

import (
	"slices"

	"github.com/spokedns/spokedns/webhook/backend"
)

// Units groups changes that must be made together, so that a rejected change only affects others that depend on it. At one name,
// these changes are a unit:
//
//   - all changes, if a CNAME is created or deleted, because it cannot have other records beside it;
//   - changes of A, AAAA and NS records, if one of them is deleted, because another one may replace it;
//   - the NS records of a delegation and its DS records.
func Units(changes []backend.Change) []backend.Change {
	addsOrDeletesCNAME, losesAddressOrNS := map[string]bool{}, map[string]bool{}
	for _, c := range changes {
		switch k := c.Key(); {
		case k.Type == "CNAME" && (c.Old == nil || c.New == nil):
			addsOrDeletesCNAME[k.Name] = true
		case isAddressOrNS(k.Type) && c.New == nil:
			losesAddressOrNS[k.Name] = true
		}
	}

	// The name of a unit is a key. Changes that belong together get the same type in that key.
	changes = slices.Clone(changes)
	for i := range changes {
		k := changes[i].Key()
		switch {
		case addsOrDeletesCNAME[k.Name]:
			k.Type = "CNAME"
		case losesAddressOrNS[k.Name] && (isAddressOrNS(k.Type) || k.Type == "DS"):
			k.Type = "A"
		case k.Type == "DS":
			k.Type = "NS"
		}
		changes[i].Unit = k.String()
	}
	return changes
}

// Together merges the units of the two RRsets in each pair. For a renamed record, this means that the old RRset is only deleted if the
// server accepts the new RRset.
func Together(changes []backend.Change, pairs [][2]backend.Key) {
	if len(pairs) == 0 {
		return
	}
	units, mergedInto := map[backend.Key]string{}, map[string]string{}
	for _, c := range changes {
		units[c.Key()] = c.Unit
	}
	mergedUnit := func(unit string) string {
		for mergedInto[unit] != "" {
			unit = mergedInto[unit]
		}
		return unit
	}

	for _, pair := range pairs {
		a, b := mergedUnit(units[pair[0]]), mergedUnit(units[pair[1]])
		if a != "" && b != "" && a != b {
			mergedInto[a] = b
		}
	}
	for i := range changes {
		changes[i].Unit = mergedUnit(changes[i].Unit)
	}
}

// Displaces reports whether RRsets of two types cannot both exist at one name: the types are the same, or one of them is a CNAME.
func Displaces(a, b string) bool { return a == b || a == "CNAME" || b == "CNAME" }

// isAddressOrNS reports whether records of a type specify where a name is served.
func isAddressOrNS(typ string) bool { return isAddressType(typ) || typ == "NS" }

func isAddressType(typ string) bool { return typ == "A" || typ == "AAAA" }
