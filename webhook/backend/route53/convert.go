package route53

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/route53/types"

	"github.com/spokedns/spokedns/webhook/backend"
)

// toService converts an RRset, which must be in the form of forms.form.
func toService(zone hostedZone, r *backend.RRset) *types.ResourceRecordSet {
	out := &types.ResourceRecordSet{Name: aws.String(wireName(r.Name)), Type: types.RRType(r.Type)}
	if r.SetID != "" {
		out.SetIdentifier = aws.String(r.SetID)
	}
	if r.Alias() {
		out.AliasTarget = aliasTarget(zone, r)
	} else {
		out.TTL = aws.Int64(int64(r.TTL / time.Second))
		out.ResourceRecords = make([]types.ResourceRecord, len(r.Values))
		for i, v := range r.Values {
			out.ResourceRecords[i].Value = aws.String(wireValue(r.Type, v))
		}
	}
	setRouting(out, r.Attrs)
	return out
}

// setRouting sets the health check and the routing policy of a record set.
func setRouting(out *types.ResourceRecordSet, attrs map[string]string) {
	optional := func(name string) *string {
		if v, ok := attrs[name]; ok {
			return &v
		}
		return nil
	}
	out.HealthCheckId = optional(attrHealthCheck)
	out.Region = types.ResourceRecordSetRegion(attrs[attrRegion])
	out.Failover = types.ResourceRecordSetFailover(attrs[attrFailover])
	if w, ok := parseInt32(attrs[attrWeight]); ok {
		out.Weight = aws.Int64(int64(w))
	}
	if attrs[attrMultiValue] == yes {
		out.MultiValueAnswer = aws.Bool(true)
	}

	geo := types.GeoLocation{
		ContinentCode: optional(attrContinent), CountryCode: optional(attrCountry), SubdivisionCode: optional(attrSubdivision),
	}
	if geo != (types.GeoLocation{}) {
		out.GeoLocation = &geo
	}
	if bias, ok := parseInt32(attrs[attrNearBias]); ok { // in canonical form, geoproximity always has a bias
		out.GeoProximityLocation = &types.GeoProximityLocation{
			AWSRegion: optional(attrNearRegion), LocalZoneGroup: optional(attrNearGroup), Bias: aws.Int32(bias),
		}
		if lat, long, ok := strings.Cut(attrs[attrNearPoint], ","); ok {
			out.GeoProximityLocation.Coordinates = &types.Coordinates{Latitude: &lat, Longitude: &long}
		}
	}
}

func parseInt32(s string) (int32, bool) {
	n, err := strconv.ParseInt(s, 10, 32)
	return int32(n), err == nil
}

// aliasTarget returns the target of an alias. Its hosted zone is the record's own, unless a property or the target's name specifies
// another.
func aliasTarget(zone hostedZone, r *backend.RRset) *types.AliasTarget {
	target := r.Values[0]
	implied, _ := impliedZone(zone.name, r.Name, target)
	id := cmp.Or(r.Attrs[attrTargetZone], implied, zone.id)
	return &types.AliasTarget{
		DNSName: aws.String(wireName(target)), HostedZoneId: &id, EvaluateTargetHealth: r.Attrs[attrEvaluate] == yes,
	}
}

// fromService converts a record set. It returns false for what List omits: the apex's SOA and NS records, unsupported types, records of
// traffic policies or IP-based routing, aliases other than A and AAAA, and records whose name or values have no canonical form.
func (f forms) fromService(zone hostedZone, s *types.ResourceRecordSet) (backend.RRset, bool) {
	name, ok := plainName(aws.ToString(s.Name))
	typ := string(s.Type)
	if !ok || !isManaged(zone, name, s) {
		return backend.RRset{}, false
	}

	key := backend.Key{Name: name, Type: typ, SetID: aws.ToString(s.SetIdentifier)}
	r := backend.RRset{Key: key, TTL: time.Duration(aws.ToInt64(s.TTL)) * time.Second}
	if s.AliasTarget != nil {
		target, ok := plainName(aws.ToString(s.AliasTarget.DNSName))
		if !ok {
			return r, false
		}
		r.Values = []string{target}
		r.TTL = f.DefaultTTL
	} else {
		r.Values = make([]string, len(s.ResourceRecords))
		for i, v := range s.ResourceRecords {
			if r.Values[i], ok = plainValue(typ, aws.ToString(v.Value)); !ok {
				return r, false
			}
		}
	}

	r.Attrs = attrsOf(zone, r, s)
	r, err := backend.Canonical(r)
	if err != nil || len(r.Values) == 0 {
		return r, false
	}
	if formed, err := f.withCanonicalAttrs(zone.name, r); err == nil {
		return formed, true
	}
	return r, true // the attributes are invalid, but the record set is listed so that it can be deleted
}

// isManaged reports whether spokedns manages record sets of this kind at a canonical name.
func isManaged(zone hostedZone, name string, s *types.ResourceRecordSet) bool {
	typ := string(s.Type)
	switch {
	case !slices.Contains(listedTypes(), typ):
		return false
	case s.TrafficPolicyInstanceId != nil || s.CidrRoutingConfig != nil:
		return false
	case typ == "NS" && name == zone.name:
		return false
	case s.AliasTarget != nil:
		return isAddressType(typ)
	}
	return true
}

func listedTypes() []string {
	return []string{"A", "AAAA", "CNAME", "MX", "NAPTR", "NS", "PTR", "SRV", "TXT"}
}

// attrsOf returns the attributes of a record set, nil if there are none.
func attrsOf(zone hostedZone, r backend.RRset, s *types.ResourceRecordSet) map[string]string {
	if s.SetIdentifier == nil && s.AliasTarget == nil && s.HealthCheckId == nil {
		return nil
	}
	out := map[string]string{}
	set := func(name string, v *string) {
		if v != nil {
			out[name] = *v
		}
	}

	set(attrHealthCheck, s.HealthCheckId)
	if s.Weight != nil {
		out[attrWeight] = strconv.FormatInt(*s.Weight, 10)
	}
	if s.Region != "" {
		out[attrRegion] = string(s.Region)
	}
	if s.Failover != "" {
		out[attrFailover] = string(s.Failover)
	}
	if aws.ToBool(s.MultiValueAnswer) {
		out[attrMultiValue] = yes
	}

	if g := s.GeoLocation; g != nil {
		set(attrContinent, g.ContinentCode)
		set(attrCountry, g.CountryCode)
		set(attrSubdivision, g.SubdivisionCode)
	}
	if g := s.GeoProximityLocation; g != nil {
		set(attrNearRegion, g.AWSRegion)
		set(attrNearGroup, g.LocalZoneGroup)
		if g.Bias != nil {
			out[attrNearBias] = strconv.Itoa(int(*g.Bias))
		}
		if c := g.Coordinates; c != nil {
			out[attrNearPoint] = aws.ToString(c.Latitude) + "," + aws.ToString(c.Longitude)
		}
	}

	if a := s.AliasTarget; a != nil {
		out[attrAlias] = yes
		out[attrEvaluate] = fmt.Sprint(a.EvaluateTargetHealth)
		id := zoneID(aws.ToString(a.HostedZoneId))
		implied, where := impliedZone(zone.name, r.Name, r.Values[0])
		isOwnZone := where == inZone && id == zone.id
		if id != implied && !isOwnZone {
			out[attrTargetZone] = id
		}
	}
	return out
}
