package route53

import (
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/spokedns/spokedns/webhook/backend"
)

// forms converts RRsets into the form in which Route 53 stores them.
type forms struct {
	Config
	isPrivate func(zone string) bool // whether a zone is known to be private
}

// form returns the RRset as List returns it, or why it cannot be stored. It is idempotent.
func (f forms) form(zone string, r backend.RRset) (backend.RRset, error) {
	r, err := f.withCanonicalAttrs(zone, r)
	if err != nil {
		return r, err
	}
	return r, refuse(r)
}

// withCanonicalAttrs returns the RRset with canonical attributes. An alias gets the default TTL, because Route 53 stores none for it.
func (f forms) withCanonicalAttrs(zone string, r backend.RRset) (backend.RRset, error) {
	if len(r.Attrs) == 0 && r.SetID == "" && r.Type != "CNAME" { // a CNAME without attributes may still get alias=false
		r.Attrs = nil
		return r, nil
	}

	r = withOwnAttributes(r)
	out := map[string]string{}
	routingPolicy, err := addRoutingAttrs(r, out)
	if err != nil {
		return r, err
	}
	if id := strings.TrimSpace(r.Attrs[attrHealthCheck]); id != "" {
		const maxIDLength = 64
		if len(id) > maxIDLength {
			return r, invalidProperty(attrHealthCheck, id, "the ID of a health check")
		}
		out[attrHealthCheck] = id
	}
	r, err = f.addAliasAttrs(zone, r, routingPolicy, out)
	if err != nil {
		return r, err
	}

	r.Attrs = out
	if len(out) == 0 {
		r.Attrs = nil
	}
	return r, nil
}

// addAliasAttrs writes the attributes that concern aliases to out, and returns the RRset with the TTL and values that follow from them.
func (f forms) addAliasAttrs(zone string, r backend.RRset, routingPolicy string, out map[string]string) (backend.RRset, error) {
	isAlias, err := shouldBeAlias(r)
	if err != nil {
		return r, err
	}
	isCNAMEOfOneTarget := r.Type == "CNAME" && len(r.Values) == 1
	switch {
	case f.staysCNAME(zone, r):
		out[attrAlias] = no
	case isAlias && r.Type == "CNAME":
		return r, invalidProperty(attrAlias, r.Attrs[attrAlias],
			"used with type A or AAAA, because in Route 53 a CNAME cannot be an alias of an address")
	case isAlias && routingPolicy == "multivalue answer":
		return r, invalidProperty(attrMultiValue, yes, "unset for an alias, because one answer of many cannot be an alias")
	case isAlias:
		out[attrAlias] = yes
		return f.addTargetAttrs(zone, r, out)
	case isCNAMEOfOneTarget && isAWSResource(r.Name, r.Values[0]):
		out[attrAlias] = no // otherwise Adjust would convert it into an alias
	case isAddressType(r.Type) && hasAliasProperty(r): // it is no alias despite the property, so its values must be addresses
		return withCanonicalAddresses(r)
	}
	return r, nil
}

// shouldBeAlias reports whether the property alias requests an alias, and applies to the RRset.
func shouldBeAlias(r backend.RRset) (bool, error) {
	canBeAlias := isAddressType(r.Type) || r.Type == "CNAME"
	if !hasAliasProperty(r) || !canBeAlias {
		return false, nil
	}
	isRequested, err := parseBool(attrAlias, r.Attrs[attrAlias])
	if err != nil || !isRequested {
		return false, err
	}
	// An annotation applies to all records of an object, which can include IP addresses. These never become an alias.
	hasIPAddresses := isAddressType(r.Type) && slices.ContainsFunc(r.Values, isIPAddress)
	return !hasIPAddresses, nil
}

func hasAliasProperty(r backend.RRset) bool {
	_, ok := r.Attrs[attrAlias]
	return ok
}

func isIPAddress(value string) bool {
	_, err := netip.ParseAddr(value)
	return err == nil
}

func isAddressType(typ string) bool { return typ == "A" || typ == "AAAA" }

// withCanonicalAddresses makes the values of an A or AAAA RRset canonical. The RRset must not be an alias.
func withCanonicalAddresses(r backend.RRset) (backend.RRset, error) {
	plain := r
	plain.Attrs = nil // with the property alias, the values would be read as names
	plain, err := backend.Canonical(plain)
	if err != nil {
		return r, fmt.Errorf("%w, or an alias of one name", err)
	}
	plain.Attrs = r.Attrs
	return plain, nil
}

// addTargetAttrs sets the attributes of an alias: the hosted zone of its target, and whether the target's health is evaluated.
func (f forms) addTargetAttrs(zone string, r backend.RRset, out map[string]string) (backend.RRset, error) {
	if len(r.Values) != 1 {
		return r, fmt.Errorf("an alias has one target, not %d", len(r.Values))
	}
	out[attrEvaluate] = strconv.FormatBool(!f.IgnoreTargetHealth)
	if given, ok := r.Attrs[attrEvaluate]; ok {
		b, err := parseBool(attrEvaluate, given)
		if err != nil {
			return r, err
		}
		out[attrEvaluate] = strconv.FormatBool(b)
	}

	r.TTL = f.DefaultTTL
	target := r.Values[0]
	if isDistribution(target) {
		out[attrEvaluate] = no // it cannot be anything else (API reference, AliasTarget, EvaluateTargetHealth)
		if f.isPrivate(zone) {
			return r, fmt.Errorf(
				"alias of %s in a private zone, where Route 53 does not support aliases of CloudFront distributions: use a CNAME", target)
		}
	}
	return r, addTargetZone(zone, r, out)
}

// addTargetZone checks where the target of an alias is. It adds the target's hosted zone to out if the target's name does not imply it.
func addTargetZone(zone string, r backend.RRset, out map[string]string) error {
	target := r.Values[0]
	given := strings.ToUpper(zoneID(strings.TrimSpace(r.Attrs[attrTargetZone])))
	implied, where := impliedZone(zone, r.Name, target)
	switch {
	case given != "" && !isZoneID(given):
		return invalidProperty(attrTargetZone, given, "the ID of the hosted zone that holds "+target)
	case where == inService && given != "" && given != implied:
		return invalidProperty(attrTargetZone, given, implied+", the hosted zone that holds "+target+", or empty")
	case where == elsewhere && given == "":
		return fmt.Errorf("alias of %s, which is neither in zone %s nor a resource of AWS whose hosted zone is known: "+
			"set property %s to the ID of its hosted zone", target, zone, attrTargetZone)
	case where == elsewhere:
		out[attrTargetZone] = given
	}
	if target == r.Name && where == inZone {
		return fmt.Errorf("an alias of itself")
	}
	return nil
}

// place is where the target of an alias is.
type place int

const (
	elsewhere place = iota // an AWS resource in an unknown hosted zone
	inZone                 // in the same hosted zone
	inService              // in a hosted zone of an AWS service
)

// impliedZone returns the hosted zone of a target if its name determines it. For a name in the zone, the ID is "". The target cannot be in
// another hosted zone of the account, because Route 53 has no such aliases (API reference, AliasTarget, HostedZoneId).
func impliedZone(zone, name, target string) (id string, where place) {
	if id := awsZone(name, target); id != "" {
		return id, inService
	}
	if backend.InZone(target, zone) {
		return "", inZone
	}
	return "", elsewhere
}

// awsZone returns the ID of the hosted zone of an AWS service that contains target, or "". name is the name of the record.
func awsZone(name, target string) string {
	// A website in S3 only responds to the name of its bucket. So the target must be an endpoint of S3, alone or after the record's own name:
	// www.example.org.s3-website-eu-west-1.amazonaws.com.
	if id := zoneIn(bucketZones, strings.TrimPrefix(target, name+".")); id != "" {
		return id
	}
	if !mayBeAWSResource(target) {
		return ""
	}
	_, suffix, hasSuffix := strings.Cut(target, ".")
	for hasSuffix {
		if id := zoneIn(serviceZones, suffix); id != "" {
			return id
		}
		_, suffix, hasSuffix = strings.Cut(suffix, ".")
	}
	return ""
}

// mayBeAWSResource quickly excludes most names that are not of AWS.
func mayBeAWSResource(target string) bool {
	for _, suffix := range []string{
		".amazonaws.com", ".amazonaws.com.cn", ".cloudfront.net", ".cloudfront.cn", ".awsglobalaccelerator.com", ".elasticbeanstalk.com",
	} {
		if strings.HasSuffix(target, suffix) {
			return true
		}
	}
	return false
}

// isDistribution reports whether target is a CloudFront distribution.
func isDistribution(target string) bool {
	return strings.HasSuffix(target, ".cloudfront.net") || strings.HasSuffix(target, ".cloudfront.cn")
}

// staysCNAME reports whether a CNAME can never become an alias: "Alias resource record sets for CloudFront can't be
// created in a private zone" (API reference, AliasTarget, HostedZoneId).
func (f forms) staysCNAME(zone string, r backend.RRset) bool {
	return r.Type == "CNAME" && len(r.Values) == 1 && isDistribution(r.Values[0]) && f.isPrivate(zone)
}

// isAWSResource reports whether a record of this name can be an alias of target, an AWS resource.
func isAWSResource(name, target string) bool { return awsZone(name, target) != "" }
