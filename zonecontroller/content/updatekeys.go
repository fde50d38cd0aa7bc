package content

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
)

// UpdateKeys returns the updateKeys of a DNSZone with full canonical names. After an error, there are no keys.
func UpdateKeys(z *v1alpha1.DNSZone) (keys []v1alpha1.UpdateKey, faults []Fault) {
	for i, key := range z.Spec.UpdateKeys {
		check := func(field string, err error) {
			if err != nil {
				faults = append(faults, *fault(v1alpha1.ReasonInvalid, fmt.Sprintf("spec.updateKeys[%d].%s", i, field), "%v", err))
			}
		}
		var err error
		key.Name, err = keyName(key.Name)
		check("name", err)
		key.Names, err = fullNames(z.Spec.ZoneName, key.Names)
		check("names", err)
		key.Subdomains, err = fullNames(z.Spec.ZoneName, key.Subdomains)
		check("subdomains", err)
		keys = append(keys, key)
	}
	if len(faults) > 0 {
		return nil, faults
	}
	return keys, nil
}

func keyName(name string) (string, error) {
	canonical, err := backend.Name(name)
	if err != nil {
		return "", err
	}
	return canonical, checkSpelling(name, canonical)
}

// fullNames returns the canonical forms of names in a zone, sorted and without duplicates.
func fullNames(zone string, names []string) ([]string, error) {
	var all []string
	for _, name := range names {
		if strings.Contains(name, "*") {
			return nil, fmt.Errorf("%q: must have no wildcard; subdomains includes all names below a name", name)
		}
		full, err := FQDN(zone, name)
		if err != nil {
			return nil, err
		}
		all = append(all, full)
	}
	slices.Sort(all)
	return slices.Compact(all), nil
}
