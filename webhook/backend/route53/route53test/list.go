package route53test

import (
	"encoding/xml"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/spokedns/spokedns/webhook/backend/apicall/apicalltest"
)

// Comments such as "ListHostedZones, MaxItems" name the operation and the entry in the API reference of Route 53 that state a rule.

// The largest pages.
const (
	recordsPage = 300 // ListResourceRecordSets, MaxItems
	maxZones    = 100 // ListHostedZones, MaxItems
	tagsPage    = 10  // ListTagsForResources, ResourceIds
)

// pageSize returns the size of the page that a request can get.
func (s *Server) pageSize(query url.Values, limit int) (int, *refusal) {
	n := limit
	if v := query.Get("maxitems"); v != "" {
		asked, err := strconv.Atoi(v)
		if err != nil || asked < 1 { // InvalidInput
			return 0, refused(http.StatusBadRequest, "InvalidInput", "maxitems "+v+" is not valid")
		}
		n = min(n, asked)
	}
	if s.options.PageSize > 0 {
		n = min(n, s.options.PageSize)
	}
	return n, nil
}

func (s *Server) listRecords(z *zone, query url.Values) (any, *refusal) {
	limit, failure := s.pageSize(query, recordsPage)
	if failure != nil {
		return nil, failure
	}
	name, typ, id := query.Get("name"), query.Get("type"), query.Get("identifier")
	typeWithoutName := name == "" && typ != ""
	idWithoutType := typ == "" && id != ""
	if typeWithoutName || idWithoutType { // ListResourceRecordSets, StartRecordType
		return nil, refused(http.StatusBadRequest, "InvalidInput", "The request contains invalid parameters: type without name")
	}
	from := ""
	if name != "" {
		canonical, err := canonicalName(name)
		if err != nil {
			return nil, refused(http.StatusBadRequest, "InvalidInput", "name "+name+" is not valid")
		}
		from = sortKey(canonical, typ, id)
	}

	sets, next := apicalltest.Page(z.sets.From(from), limit)
	out := struct {
		ResourceRecordSets   []*RecordSet `xml:"ResourceRecordSets>ResourceRecordSet"`
		IsTruncated          bool
		NextRecordName       string `xml:",omitempty"`
		NextRecordType       string `xml:",omitempty"`
		NextRecordIdentifier string `xml:",omitempty"`
		MaxItems             int
	}{ResourceRecordSets: sets, IsTruncated: next != "", MaxItems: limit}
	if r := z.sets.Get(next); r != nil {
		out.NextRecordName, out.NextRecordType, out.NextRecordIdentifier = r.Name, r.Type, r.SetIdentifier
	}
	return out, nil
}

func (z *zone) xml() hostedZoneXML {
	out := hostedZoneXML{ID: "/hostedzone/" + z.id, Name: z.name, CallerReference: z.id, ResourceRecordSetCount: z.sets.Len()}
	out.Config.Comment = z.spec.Comment
	out.Config.PrivateZone = z.spec.Private
	return out
}

// zonesPage returns a page of the zones that keep selects, in the order of their keys, and the first zone of the next page.
func (s *Server) zonesPage(query url.Values, from string, key func(*zone) string, keep func(*zone) bool) (
	page []*zone, next *zone, limit int, failure *refusal,
) {
	if limit, failure = s.pageSize(query, maxZones); failure != nil {
		return nil, nil, 0, failure
	}
	found := apicalltest.NewSorted[*zone]()
	for _, z := range s.zones.From("") {
		if keep(z) {
			found.Put(key(z), z)
		}
	}
	page, nextKey := apicalltest.Page(found.From(from), limit)
	return page, found.Get(nextKey), limit, nil
}

func zoneID(z *zone) string { return z.id }

// zonesXML returns zones as lists contain them.
func zonesXML(zones []*zone) (out []hostedZoneXML) {
	for _, z := range zones {
		out = append(out, z.xml())
	}
	return out
}

func (s *Server) listZones(query url.Values) (any, *refusal) {
	marker := query.Get("marker")
	privateOnly := query.Get("hostedzonetype") == "PrivateHostedZone"
	zones, next, limit, failure := s.zonesPage(query, marker, zoneID, func(z *zone) bool { return z.spec.Private || !privateOnly })
	out := struct {
		HostedZones []hostedZoneXML `xml:"HostedZones>HostedZone"`
		Marker      string          `xml:",omitempty"`
		IsTruncated bool
		NextMarker  string `xml:",omitempty"`
		MaxItems    int
	}{HostedZones: zonesXML(zones), Marker: marker, IsTruncated: next != nil, MaxItems: limit}
	if next != nil {
		out.NextMarker = next.id
	}
	return out, failure
}

func (s *Server) listZonesByName(query url.Values) (any, *refusal) {
	from := ""
	if name := query.Get("dnsname"); name != "" {
		canonical, err := canonicalName(name)
		if err != nil { // ListHostedZonesByName, InvalidDomainName
			return nil, refused(http.StatusBadRequest, "InvalidDomainName", name)
		}
		from = sortKey(canonical, "", query.Get("hostedzoneid"))
	}
	byName := func(z *zone) string { return sortKey(z.name, "", z.id) }
	zones, next, limit, failure := s.zonesPage(query, from, byName, func(*zone) bool { return true })
	out := struct {
		HostedZones      []hostedZoneXML `xml:"HostedZones>HostedZone"`
		IsTruncated      bool
		NextDNSName      string `xml:",omitempty"`
		NextHostedZoneID string `xml:"NextHostedZoneId,omitempty"`
		MaxItems         int
	}{HostedZones: zonesXML(zones), IsTruncated: next != nil, MaxItems: limit}
	if next != nil {
		out.NextDNSName, out.NextHostedZoneID = next.name, next.id
	}
	return out, failure
}

func (s *Server) listZonesByVPC(query url.Values) (any, *refusal) {
	vpc := VPC{query.Get("vpcregion"), query.Get("vpcid")}
	if !strings.HasPrefix(vpc.ID, "vpc-") || vpc.Region == "" { // ListHostedZonesByVPC, InvalidInput
		return nil, refused(http.StatusBadRequest, "InvalidInput", "vpcid and vpcregion are required")
	}
	inVPC := func(z *zone) bool { return slices.Contains(z.spec.VPCs, vpc) }
	zones, next, limit, failure := s.zonesPage(query, query.Get("nexttoken"), zoneID, inVPC)
	type summary struct {
		HostedZoneID string `xml:"HostedZoneId"`
		Name         string
		Owner        string `xml:"Owner>OwningAccount"`
	}
	out := struct {
		Zones     []summary `xml:"HostedZoneSummaries>HostedZoneSummary"`
		MaxItems  int
		NextToken string `xml:",omitempty"`
	}{MaxItems: limit}
	for _, z := range zones {
		out.Zones = append(out.Zones, summary{z.id, z.name, Account})
	}
	if next != nil {
		out.NextToken = next.id
	}
	return out, failure
}

func (s *Server) getZone(z *zone) any {
	out := struct {
		HostedZone hostedZoneXML
		VPCs       []vpcXML `xml:"VPCs>VPC,omitempty"`
	}{HostedZone: z.xml()}
	for _, v := range z.spec.VPCs {
		out.VPCs = append(out.VPCs, vpcXML{v.Region, v.ID})
	}
	return out
}

func (z *zone) tags() tagSetXML {
	out := tagSetXML{ResourceType: "hostedzone", ResourceID: z.id}
	for _, k := range slices.Sorted(maps.Keys(z.spec.Tags)) {
		out.Tags = append(out.Tags, tagXML{k, z.spec.Tags[k]})
	}
	return out
}

func (s *Server) listTags(body []byte) (any, *refusal) {
	var in struct {
		IDs []string `xml:"ResourceIds>ResourceId"`
	}
	if err := xml.Unmarshal(body, &in); err != nil {
		return nil, refused(http.StatusBadRequest, "MalformedInput", err.Error())
	}
	if len(in.IDs) == 0 || len(in.IDs) > tagsPage { // ListTagsForResources, ResourceIds
		return nil, refused(http.StatusBadRequest, "InvalidInput", "1 to 10 resources")
	}
	out := struct {
		Sets []tagSetXML `xml:"ResourceTagSets>ResourceTagSet"`
	}{}
	for _, id := range in.IDs {
		z := s.zones.Get(id)
		if z == nil {
			return nil, refused(http.StatusNotFound, "NoSuchHostedZone", "No hosted zone found with ID: "+id)
		}
		out.Sets = append(out.Sets, z.tags())
	}
	return out, nil
}
