package route53test

import (
	"encoding/xml"
	"reflect"
	"slices"
)

// RecordSet is a ResourceRecordSet in requests and responses.
type RecordSet struct {
	Name                    string
	Type                    string
	SetIdentifier           string        `xml:",omitempty"`
	Weight                  *int64        `xml:",omitempty"`
	Region                  string        `xml:",omitempty"`
	GeoLocation             *GeoLocation  `xml:",omitempty"`
	GeoProximityLocation    *GeoProximity `xml:",omitempty"`
	Failover                string        `xml:",omitempty"`
	MultiValueAnswer        *bool         `xml:",omitempty"`
	TTL                     *int64        `xml:",omitempty"`
	Values                  []string      `xml:"ResourceRecords>ResourceRecord>Value,omitempty"`
	AliasTarget             *Alias        `xml:",omitempty"`
	HealthCheckID           string        `xml:"HealthCheckId,omitempty"`
	TrafficPolicyInstanceID string        `xml:"TrafficPolicyInstanceId,omitempty"`
	CidrRoutingConfig       *Cidr         `xml:",omitempty"`
}

// GeoLocation is the location of clients.
type GeoLocation struct {
	ContinentCode   string `xml:",omitempty"`
	CountryCode     string `xml:",omitempty"`
	SubdivisionCode string `xml:",omitempty"`
}

// GeoProximity is the location of a resource.
type GeoProximity struct {
	AWSRegion      string       `xml:",omitempty"`
	LocalZoneGroup string       `xml:",omitempty"`
	Coordinates    *Coordinates `xml:",omitempty"`
	Bias           *int32       `xml:",omitempty"`
}

// Coordinates are in degrees.
type Coordinates struct{ Latitude, Longitude string }

// Alias is the target of an alias record.
type Alias struct {
	HostedZoneID         string `xml:"HostedZoneId"`
	DNSName              string
	EvaluateTargetHealth bool
}

// Cidr identifies the networks of clients.
type Cidr struct {
	CollectionID string `xml:"CollectionId"`
	LocationName string
}

// MarshalXML implements xml.Marshaler. Without it, encoding/xml would put all values into one ResourceRecord.
func (r RecordSet) MarshalXML(e *xml.Encoder, start xml.StartElement) error {
	type fields RecordSet // without this method, which would call itself
	type resourceRecords struct {
		ResourceRecord []struct{ Value string }
	}
	out := struct {
		fields
		ResourceRecords *resourceRecords `xml:",omitempty"`
	}{fields: fields(r)}
	if r.Values != nil {
		out.Values = nil
		out.ResourceRecords = &resourceRecords{}
		for _, v := range r.Values {
			out.ResourceRecords.ResourceRecord = append(out.ResourceRecords.ResourceRecord, struct{ Value string }{v})
		}
	}
	return e.EncodeElement(out, start)
}

// same reports whether two record sets are equal, with their values in any order.
func (r RecordSet) same(o RecordSet) bool {
	r.Values = slices.Sorted(slices.Values(r.Values))
	o.Values = slices.Sorted(slices.Values(o.Values))
	return reflect.DeepEqual(r, o)
}

type changeRequest struct {
	ChangeBatch struct {
		Changes []struct {
			Action            string
			ResourceRecordSet *RecordSet
		} `xml:"Changes>Change"`
	}
}

type changeInfo struct {
	ID          string `xml:"Id"`
	Status      string
	SubmittedAt string
}

type hostedZoneXML struct {
	ID              string `xml:"Id"`
	Name            string
	CallerReference string
	Config          struct {
		Comment     string `xml:",omitempty"`
		PrivateZone bool
	}
	ResourceRecordSetCount int
}

type vpcXML struct {
	VPCRegion string
	VPCID     string `xml:"VPCId"`
}

type tagSetXML struct {
	ResourceType string
	ResourceID   string   `xml:"ResourceId"`
	Tags         []tagXML `xml:"Tags>Tag"`
}

type tagXML struct{ Key, Value string }

const namespace = "https://route53.amazonaws.com/doc/2013-04-01/"
