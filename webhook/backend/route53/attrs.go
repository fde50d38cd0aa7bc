package route53

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/spokedns/spokedns/webhook/backend"
)

// The properties that external-dns reads from the annotations external-dns.…/webhook-aws-….
const (
	attrWeight        = "webhook/aws-weight"
	attrRegion        = "webhook/aws-region"
	attrFailover      = "webhook/aws-failover"
	attrContinent     = "webhook/aws-geolocation-continent-code"
	attrCountry       = "webhook/aws-geolocation-country-code"
	attrSubdivision   = "webhook/aws-geolocation-subdivision-code"
	attrNearRegion    = "webhook/aws-geoproximity-region"
	attrNearBias      = "webhook/aws-geoproximity-bias"
	attrNearPoint     = "webhook/aws-geoproximity-coordinates"
	attrNearGroup     = "webhook/aws-geoproximity-local-zone-group"
	attrMultiValue    = "webhook/aws-multi-value-answer"
	attrHealthCheck   = "webhook/aws-health-check-id"
	attrEvaluate      = "webhook/aws-evaluate-target-health"
	attrTargetZone    = "webhook/aws-target-hosted-zone"
	attrAlias         = backend.AttrAlias
	yes, no           = "true", "false"
	setIdentifierName = "set identifier"
)

// attributes returns the names of all properties.
func attributes() []string {
	return []string{
		attrAlias, attrEvaluate, attrFailover, attrContinent, attrCountry, attrSubdivision,
		attrNearBias, attrNearPoint, attrNearGroup, attrNearRegion, attrHealthCheck, attrMultiValue, attrRegion, attrTargetZone, attrWeight,
	}
}

func invalidProperty(property, value, want string) error {
	return fmt.Errorf("property %s is %q: must be %s", property, value, want)
}

// parseBool parses a boolean property. An empty annotation means true.
func parseBool(property, value string) (bool, error) {
	if value == "" {
		return true, nil
	}
	b, err := strconv.ParseBool(strings.ToLower(value))
	if err != nil {
		return false, invalidProperty(property, value, "true or false")
	}
	return b, nil
}

// policy is a routing policy, by which Route 53 chooses between record sets of one name and type.
type policy struct {
	name       string
	properties []property
}

// property is a property of a routing policy. read returns the canonical form of its value, or "" to ignore it.
type property struct {
	name string
	read func(value string) (string, error)
}

// policies returns all routing policies (API reference, ResourceRecordSet).
func policies() []policy {
	return []policy{
		{"weighted", []property{numberProperty(attrWeight, 0, 255)}},
		{"latency", []property{regionProperty(attrRegion)}},
		{"failover", []property{upperCaseProperty(attrFailover, "PRIMARY or SECONDARY", isFailoverRole)}},
		{"geolocation", []property{
			upperCaseProperty(attrContinent, "one of AF, AN, AS, EU, NA, OC, SA", isContinent),
			upperCaseProperty(attrCountry, "two letters of ISO 3166-1, for example DE, or * for the rest", isCountry),
			upperCaseProperty(attrSubdivision, "one to three letters or digits, for example WA or 30", isSubdivision),
		}},
		{"geoproximity", []property{
			regionProperty(attrNearRegion),
			{attrNearGroup, readLocalZoneGroup},
			{attrNearPoint, readCoordinates},
			numberProperty(attrNearBias, -99, 99),
		}},
		{"multivalue answer", []property{{attrMultiValue, readMultiValue}}},
	}
}

// upperCaseProperty returns a property whose canonical value is in upper case. want describes the valid values.
func upperCaseProperty(name, want string, isValid func(string) bool) property {
	return property{name, func(v string) (string, error) {
		if u := strings.ToUpper(strings.TrimSpace(v)); isValid(u) {
			return u, nil
		}
		return "", invalidProperty(name, v, want)
	}}
}

func regionProperty(name string) property {
	return property{name, func(v string) (string, error) {
		if r := strings.ToLower(strings.TrimSpace(v)); isRegion(r) {
			return r, nil
		}
		return "", invalidProperty(name, v, "a region, for example eu-west-1")
	}}
}

func numberProperty(name string, low, high int) property {
	return property{name, func(v string) (string, error) {
		n, err := strconv.Atoi(strings.TrimSpace(v))
		if err != nil || n < low || n > high {
			return "", invalidProperty(name, v, fmt.Sprintf("a number from %d to %d", low, high))
		}
		return strconv.Itoa(n), nil
	}}
}

func readLocalZoneGroup(v string) (string, error) {
	const maxLength = 64
	if g := strings.ToLower(strings.TrimSpace(v)); g != "" && len(g) <= maxLength {
		return g, nil
	}
	return "", invalidProperty(attrNearGroup, v, "a local zone group, for example us-west-2-den-1")
}

func readMultiValue(v string) (string, error) {
	b, err := parseBool(attrMultiValue, v)
	if err != nil || !b {
		return "", err
	}
	return yes, nil
}

func isFailoverRole(s string) bool { return s == "PRIMARY" || s == "SECONDARY" }

func isContinent(s string) bool {
	return slices.Contains([]string{"AF", "AN", "AS", "EU", "NA", "OC", "SA"}, s)
}

func isCountry(s string) bool {
	isCode := len(s) == 2 && isUpperCaseLetters(s)
	return isCode || s == "*"
}

// isSubdivision reports whether a text has the form of the second part of an ISO 3166-2 code.
func isSubdivision(s string) bool {
	return len(s) > 0 && len(s) <= 3 && strings.Trim(s, "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789") == ""
}

func isUpperCaseLetters(s string) bool {
	return !strings.ContainsFunc(s, func(c rune) bool { return c < 'A' || c > 'Z' })
}

// readCoordinates parses "latitude,longitude" in degrees. Route 53 stores two digits after the point.
func readCoordinates(v string) (string, error) {
	latitude, longitude, ok := strings.Cut(v, ",")
	lat, isLatitude := parseDegrees(latitude, 90)
	long, isLongitude := parseDegrees(longitude, 180)
	if !ok || !isLatitude || !isLongitude {
		return "", invalidProperty(attrNearPoint, v,
			`"latitude,longitude" in degrees with at most two digits after the point, for example 49.22,-74.01`)
	}
	return lat + "," + long, nil
}

func parseDegrees(s string, limit float64) (string, bool) {
	f, err := strconv.ParseFloat(strings.TrimSpace(s), 64)
	out := strconv.FormatFloat(f+0, 'f', -1, 64) // adding 0 turns -0 into 0
	_, decimals, _ := strings.Cut(out, ".")
	isInRange := err == nil && f >= -limit && f <= limit
	return out, isInRange && len(decimals) <= 2
}

// noPolicy is the routing policy of a simple record set.
const noPolicy = ""

// addRoutingAttrs adds the canonical properties of the RRset's routing policy to out, and returns the name of the policy. It returns an
// error if the properties contradict each other or the RRset.
func addRoutingAttrs(r backend.RRset, out map[string]string) (policyName string, err error) {
	policyName, err = addPolicyProperties(r.Attrs, out)
	if err != nil {
		return "", err
	}
	switch policyName {
	case "geolocation":
		if err := validateGeolocation(out); err != nil {
			return "", err
		}
	case "geoproximity":
		if err := validateGeoproximity(out); err != nil {
			return "", err
		}
		out[attrNearBias] = cmp.Or(out[attrNearBias], "0")
	}
	if err := checkPolicyFits(r, policyName); err != nil {
		return "", err
	}
	return policyName, nil
}

// addPolicyProperties adds the routing properties in attrs to out, in canonical form. They must all belong to one policy, which it returns.
func addPolicyProperties(attrs, out map[string]string) (chosen string, err error) {
	for _, p := range policies() {
		for _, property := range p.properties {
			given, ok := attrs[property.name]
			if !ok {
				continue
			}
			value, err := property.read(given)
			if err != nil {
				return "", err
			}
			if value == "" { // as if it were unset, for example multi-value-answer=false
				continue
			}
			if chosen != noPolicy && chosen != p.name {
				return "", invalidProperty(property.name, given, "the only routing policy, but the properties also specify "+chosen)
			}
			chosen = p.name
			out[property.name] = value
		}
	}
	return chosen, nil
}

// checkPolicyFits checks a routing policy against the set identifier and the type of an RRset.
func checkPolicyFits(r backend.RRset, policyName string) error {
	hasPolicy := policyName != noPolicy
	switch {
	case hasPolicy && r.SetID == "":
		return fmt.Errorf("routing policy %s without a %s: "+
			"set the annotation set-identifier to a value that no other record set of the name has", policyName, setIdentifierName)
	case !hasPolicy && r.SetID != "":
		return fmt.Errorf("%s %q without a routing policy: set one, for example %s", setIdentifierName, r.SetID, attrWeight)
	case hasPolicy && r.Type == "NS":
		return fmt.Errorf("NS records cannot have routing policy %s", policyName)
	case policyName == "multivalue answer" && r.Type == "CNAME":
		return invalidProperty(attrMultiValue, yes, "unset for a CNAME, because one answer of many cannot be a CNAME")
	}
	return nil
}

// validateGeolocation checks the combination of continent, country and subdivision (API reference, GeoLocation).
func validateGeolocation(attrs map[string]string) error {
	country, continent, subdivision := attrs[attrCountry], attrs[attrContinent], attrs[attrSubdivision]
	isInCountry := country != "" || subdivision != ""
	countryHasSubdivisions := country == "US" || country == "UA"
	switch {
	case continent != "" && isInCountry:
		return invalidProperty(attrContinent, continent, "either a continent or a country, not both")
	case subdivision != "" && !countryHasSubdivisions:
		return invalidProperty(attrSubdivision, subdivision, "used with "+attrCountry+"=US or another country that has subdivisions")
	}
	return nil
}

// validateGeoproximity checks that the location is specified in exactly one way (API reference, GeoProximityLocation).
func validateGeoproximity(attrs map[string]string) error {
	var given []string
	for _, name := range []string{attrNearRegion, attrNearPoint, attrNearGroup} {
		if attrs[name] != "" {
			given = append(given, name)
		}
	}
	if len(given) != 1 {
		return fmt.Errorf("routing policy geoproximity with %d properties %v: must have exactly one of %s, %s and %s",
			len(given), given, attrNearRegion, attrNearPoint, attrNearGroup)
	}
	return nil
}
