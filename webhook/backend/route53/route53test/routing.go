package route53test

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
)

// Each refuse function returns why Route 53 would reject its input, or nil. Comments such as "ResourceRecordSet, Type" name the source of a
// rule: a data type and its field in the API reference.

// refuseAlias checks the target of an alias (AliasTarget; Developer Guide, Choosing between alias and non-alias records).
func (s *Server) refuseAlias(z *zone, r RecordSet) error {
	if r.TTL != nil || len(r.Values) > 0 { // ResourceRecordSet, TTL and ResourceRecords: omit them
		return errf("Invalid request: Expected exactly one of [AliasTarget, all of [TTL, and ResourceRecords], or TrafficPolicyInstanceId], "+
			"but found more than one in Change with [Action=CREATE, Name=%s, Type=%s, SetIdentifier=%s]", r.Name, r.Type, r.SetIdentifier)
	}
	if r.Type == "NS" || r.Type == "SOA" { // ResourceRecordSet, Type
		return errf("an alias cannot have type %s", r.Type)
	}
	target, err := canonicalName(r.AliasTarget.DNSName)
	if err != nil {
		return errf("FATAL problem: DomainLabelEmpty (%v) encountered with '%s'", err, r.AliasTarget.DNSName)
	}
	if isSameZone := r.AliasTarget.HostedZoneID == z.id; !isSameZone {
		return s.refuseAliasToOtherZone(z, r, target)
	}
	if !inZone(target, z.name) {
		return errOutside(target, z.id)
	}
	return nil
}

// refuseAliasToOtherZone checks an alias whose target is in another hosted zone, which must be that of an AWS service.
func (s *Server) refuseAliasToOtherZone(z *zone, r RecordSet, target string) error {
	domains, isOfService := awsZones()[r.AliasTarget.HostedZoneID]
	isOfAccount := s.zones.Get(r.AliasTarget.HostedZoneID) != nil
	isCloudFront := slices.Contains(domains, "cloudfront.net")
	containsTarget := func(domain string) bool { return inZone(target, domain+".") }
	switch {
	case !isOfService && isOfAccount: // AliasTarget, HostedZoneId: not in a different hosted zone
		return errf("Tried to create an alias that targets %s, type %s in zone %s, but the alias target is in another hosted zone", target,
			r.Type, r.AliasTarget.HostedZoneID)
	case !isOfService:
		return errf("The specified hosted zone id '%s' for alias target is invalid", r.AliasTarget.HostedZoneID)
	case !slices.ContainsFunc(domains, containsTarget):
		return errOutside(target, r.AliasTarget.HostedZoneID)
	case z.spec.Private && isCloudFront: // AliasTarget, HostedZoneId
		return errf("alias records for CloudFront cannot be created in a private zone")
	case isCloudFront && r.AliasTarget.EvaluateTargetHealth: // AliasTarget, EvaluateTargetHealth
		return errf("EvaluateTargetHealth cannot be true when the alias target is a CloudFront distribution")
	case strings.HasPrefix(target, "s3-website") && r.Type != "A": // ResourceRecordSet, Type: Amazon S3 buckets: A
		return errf("an alias for an S3 bucket has type A")
	}
	return nil
}

func errOutside(target, zone string) error {
	return errf("Tried to create an alias that targets %s, type A in zone %s, but the alias target name does not lie within the target zone",
		target, zone)
}

// awsZones returns some hosted zones of AWS services that can contain the target of an alias, with their domains (AWS General Reference,
// endpoints and quotas of each service).
func awsZones() map[string][]string {
	return map[string][]string{
		"Z32O12XQLNTSW2":        {"eu-west-1.elb.amazonaws.com"},
		"Z2IFOLAFXWLO4F":        {"elb.eu-west-1.amazonaws.com"},
		"Z215JYRZR1TBD5":        {"eu-central-1.elb.amazonaws.com"},
		"Z3F0SRJ5LGBH90":        {"elb.eu-central-1.amazonaws.com"},
		"Z35SXDOTRQ7X7K":        {"us-east-1.elb.amazonaws.com"},
		"Z26RNL4JYFTOTI":        {"elb.us-east-1.amazonaws.com"},
		"Z2FDTNDATAQYW2":        {"cloudfront.net"},
		"Z2BJ6XQ5FK7U4H":        {"awsglobalaccelerator.com"},
		"Z1BKCTXD74EZPE":        {"s3-website-eu-west-1.amazonaws.com"},
		"Z21DNDUVLTQW6Q":        {"s3-website.eu-central-1.amazonaws.com"},
		"Z2OSFR5PIJ8TYW":        {"s3-website.af-south-1.amazonaws.com"},
		"Z2OPA49AB41N7K":        {"s3-website.eu-south-1.amazonaws.com"},
		"Z03565811Z33SLEZTHOUL": {"s3-website.ca-west-1.amazonaws.com"},
		"ZLY8HYME6SFDD":         {"execute-api.eu-west-1.amazonaws.com"},
		"Z38GZ743OKFT7T":        {"eu-west-1.vpce.amazonaws.com"},
		"Z2NYPWQ7DFZAZH":        {"eu-west-1.elasticbeanstalk.com"},
		"Z0PRIVATELINKEXAMPLE0": {"vpce.example-service.com"}, // a service that the backend does not know
	}
}

// policy returns the name of the routing policy of a record set, and place: the region, location or failover role, which must be unique
// among the record sets of one name and type.
func policy(r RecordSet) (name, place string, err error) {
	all, err := policiesOf(r)
	if err != nil {
		return "", "", err
	}
	switch {
	case len(all) > 1:
		return "", "", errf("Invalid request: Expected exactly one of [Weight, Region, Failover, GeoLocation, MultiValueAnswer, "+
			"GeoProximityLocation, or CidrRoutingConfig], but found more than one in Change with [Action=CREATE, Name=%s, Type=%s, "+
			"SetIdentifier=%s]", r.Name, r.Type, r.SetIdentifier)
	case len(all) == 0 && r.SetIdentifier != "":
		return "", "", errf("Invalid request: Missing field 'Weight', 'Region', 'Failover' or another policy in Change with [Action=CREATE, "+
			"Name=%s, Type=%s, SetIdentifier=%s]", r.Name, r.Type, r.SetIdentifier)
	case len(all) == 1 && r.SetIdentifier == "": // ResourceRecordSet, SetIdentifier
		return "", "", errf("Invalid request: Missing field 'SetIdentifier' in Change with [Action=CREATE, Name=%s, Type=%s, SetIdentifier=null]",
			r.Name, r.Type)
	case len(r.SetIdentifier) > 128: // ResourceRecordSetIdentifier: 1 to 128
		return "", "", errf("SetIdentifier has more than 128 characters")
	case len(all) == 0:
		return "simple", "", nil
	}
	return all[0].name, all[0].place, nil
}

// routingPolicy is the name of a policy, with its region, location or failover role if it has one.
type routingPolicy struct{ name, place string }

// policiesOf returns each routing policy whose fields are set, or why one of them is invalid.
func policiesOf(r RecordSet) ([]routingPolicy, error) {
	var all []routingPolicy
	if r.Weight != nil {
		all = append(all, routingPolicy{"weighted", ""})
		if *r.Weight < 0 || *r.Weight > 255 { // ResourceRecordSet, Weight: 0 to 255
			return nil, errf("Weight %d is not within 0 to 255", *r.Weight)
		}
	}
	if r.Region != "" {
		all = append(all, routingPolicy{"latency", r.Region})
		if !strings.Contains(r.Region, "-") {
			return nil, errf("Region %s is not valid", r.Region)
		}
	}
	if r.Failover != "" {
		all = append(all, routingPolicy{"failover", r.Failover})
		if r.Failover != "PRIMARY" && r.Failover != "SECONDARY" {
			return nil, errf("Failover %s is not PRIMARY or SECONDARY", r.Failover)
		}
	}
	if g := r.GeoLocation; g != nil {
		all = append(all, routingPolicy{"geolocation", g.ContinentCode + "/" + g.CountryCode + "/" + g.SubdivisionCode})
		if err := refuseLocation(*g); err != nil {
			return nil, err
		}
	}
	if g := r.GeoProximityLocation; g != nil {
		all = append(all, routingPolicy{"geoproximity", ""})
		if err := refuseProximity(*g); err != nil {
			return nil, err
		}
	}
	if r.MultiValueAnswer != nil {
		all = append(all, routingPolicy{"multivalue answer", ""})
	}
	if r.CidrRoutingConfig != nil {
		all = append(all, routingPolicy{"cidr", r.CidrRoutingConfig.CollectionID + "/" + r.CidrRoutingConfig.LocationName})
	}
	return all, nil
}

func refuseLocation(g GeoLocation) error {
	continents := []string{"AF", "AN", "AS", "EU", "OC", "NA", "SA"}
	isCountryCode := len(g.CountryCode) == 2 && strings.ToUpper(g.CountryCode) == g.CountryCode
	switch {
	case g.ContinentCode != "" && (g.CountryCode != "" || g.SubdivisionCode != ""):
		return errf("ContinentCode with either CountryCode or SubdivisionCode")
	case g.ContinentCode != "" && !slices.Contains(continents, g.ContinentCode):
		return errf("ContinentCode %s is not one of %v", g.ContinentCode, continents)
	case g.ContinentCode == "" && g.CountryCode != "*" && !isCountryCode:
		return errf("CountryCode %q is not two capital letters or *", g.CountryCode)
	case g.SubdivisionCode != "" && g.CountryCode != "US" && g.CountryCode != "UA":
		return errf("SubdivisionCode without US as CountryCode")
	}
	return nil
}

// refuseProximity checks a GeoProximityLocation with its Coordinates.
func refuseProximity(g GeoProximity) error {
	locations := 0
	for _, set := range []bool{g.AWSRegion != "", g.LocalZoneGroup != "", g.Coordinates != nil} {
		if set {
			locations++
		}
	}
	if locations != 1 {
		return errf("GeoProximityLocation has one of AWSRegion, LocalZoneGroup and Coordinates")
	}
	if g.Bias != nil && (*g.Bias < -99 || *g.Bias > 99) {
		return errf("Bias %d is not within -99 to 99", *g.Bias)
	}
	if c := g.Coordinates; c != nil {
		for text, limit := range map[string]float64{c.Latitude: 90, c.Longitude: 180} {
			if f, err := strconv.ParseFloat(text, 64); err != nil || f < -limit || f > limit {
				return errf("Coordinates %q out of range", text)
			}
		}
	}
	return nil
}

// refuseRouting checks a record set with its routing policy (ResourceRecordSet, the policies).
func (s *Server) refuseRouting(r RecordSet) error {
	name, _, err := policy(r)
	switch {
	case err != nil:
		return err
	case name != "simple" && (r.Type == "NS" || r.Type == "SOA"): // ResourceRecordSet, Type, values for weighted … record sets
		return errf("record sets of type %s cannot have a %s routing policy", r.Type, name)
	case name == "multivalue answer" && r.Type == "CNAME": // ResourceRecordSet, Type, values for multivalue answer
		return errf("multivalue answer record sets cannot have type CNAME")
	case name == "multivalue answer" && r.AliasTarget != nil: // ResourceRecordSet, MultiValueAnswer: no multivalue answer alias records
		return errf("multivalue answer record sets cannot be alias records")
	case r.HealthCheckID != "" && !s.healthChecks[r.HealthCheckID]: // ChangeResourceRecordSets, NoSuchHealthCheck
		return errNoHealthCheck
	}
	return nil
}

var errNoHealthCheck = serviceError("no such health check")

// refuseGroup checks the record sets of a name after a change.
func (z *zone) refuseGroup(name string) []string {
	var out []string
	byType := map[string][]RecordSet{}
	for _, r := range z.named(name) {
		byType[r.Type] = append(byType[r.Type], r)
	}
	for _, typ := range slices.Sorted(maps.Keys(byType)) {
		if typ == "CNAME" && len(byType) > 1 { // Developer Guide, CNAME record type
			out = append(out, fmt.Sprintf("RRSet of type CNAME with DNS name %s is not permitted as it conflicts with other records with the same "+
				"DNS name in zone %s", name, z.name))
		}
		out = append(out, z.refuseSiblings(byType[typ])...)
	}
	return out
}

// refuseSiblings checks the record sets with the same name and type.
func (z *zone) refuseSiblings(group []RecordSet) []string {
	var out []string
	// The errors of policy are ignored here, because refuseRouting has reported them for the changed record sets.
	firstPolicy, _, _ := policy(group[0])
	isTaken := map[string]bool{}
	for _, r := range group {
		policyName, place, _ := policy(r)
		hasOtherTTL := r.TTL != nil && group[0].TTL != nil && *r.TTL != *group[0].TTL
		switch {
		case policyName != firstPolicy: // ResourceRecordSet, each policy: policies cannot be mixed
			out = append(out, fmt.Sprintf("RRSet with DNS name %s, type %s, SetIdentifier %s cannot be created because a non-%s RRSet with the "+
				"same name and type already exists.", r.Name, r.Type, r.SetIdentifier, policyName))
		case place != "" && isTaken[place]: // one record set for each region, location, PRIMARY and SECONDARY
			out = append(out, fmt.Sprintf("RRSet with DNS name %s, type %s, SetIdentifier %s cannot be created because the same %s (%s) is taken",
				r.Name, r.Type, r.SetIdentifier, policyName, place))
		case policyName == "weighted" && hasOtherTTL: // ResourceRecordSet, TTL: the same for a group
			out = append(out, fmt.Sprintf("RRSet with DNS name %s, type %s, SetIdentifier %s cannot be created because its TTL is not that of the "+
				"other weighted RRSets", r.Name, r.Type, r.SetIdentifier))
		case policyName == "weighted" && len(group) > 100: // ResourceRecordSet, Weight
			out = append(out, fmt.Sprintf("RRSet with DNS name %s, type %s: more than 100 weighted RRSets", r.Name, r.Type))
		}
		isTaken[place] = true

		if target, isMissing := z.missingAliasTarget(r); isMissing {
			out = append(out, fmt.Sprintf("Tried to create an alias that targets %s, type %s in zone %s, but that target was not found", target,
				r.Type, z.id))
		}
	}
	return out
}

// missingAliasTarget reports whether r is an alias of a name in this zone that has no record set of the same type.
func (z *zone) missingAliasTarget(r RecordSet) (target string, isMissing bool) {
	if r.AliasTarget == nil || r.AliasTarget.HostedZoneID != z.id {
		return "", false
	}
	target, _ = canonicalName(r.AliasTarget.DNSName) // refuseAlias reports an invalid name
	hasSameType := func(other RecordSet) bool { return other.Type == r.Type }
	return target, !slices.ContainsFunc(z.named(target), hasSameType)
}
