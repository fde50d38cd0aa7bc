package azuredns

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/webhook/backend"
)

// recordSet is a record set in a response. Both services use the same keys in different cases, which encoding/json ignores.
type recordSet struct {
	Name, Type, Etag string
	Properties       struct {
		TTL              int64
		Metadata         map[string]*string
		TargetResource   struct{ ID string }
		IsAutoRegistered bool

		TrafficManagementProfile struct{ ID string }

		ARecords, AAAARecords, MXRecords, NSRecords, PTRRecords, SRVRecords, TXTRecords []data

		CNAMERecord *data
	}
}

// data is a record, with the fields of its type.
type data struct {
	IPv4Address, IPv6Address, CNAME, NSDName, PTRDName string

	Preference, Priority, Weight, Port *int32

	Exchange, Target string
	Value            []string // of a TXT record
}

// values returns the records of a record set as text.
func (s *recordSet) values() (values []string) {
	p := &s.Properties
	for _, d := range slices.Concat(p.ARecords, p.AAAARecords, p.NSRecords, p.PTRRecords) {
		values = append(values, d.IPv4Address+d.IPv6Address+d.NSDName+d.PTRDName) // only one of these fields is set
	}
	if p.CNAMERecord != nil {
		values = append(values, p.CNAMERecord.CNAME)
	}
	for _, m := range p.MXRecords {
		values = append(values, numbersAndHost(m.Exchange, m.Preference))
	}
	for _, v := range p.SRVRecords {
		values = append(values, numbersAndHost(v.Target, v.Priority, v.Weight, v.Port))
	}
	for _, t := range p.TXTRecords {
		values = append(values, joinText(t.Value))
	}
	return values
}

// recordType returns the last part of the resource type, for example "TXT".
func (s *recordSet) recordType() string {
	afterLastSlash := strings.LastIndexByte(s.Type, '/') + 1 // 0 if there is no slash
	return strings.ToUpper(s.Type[afterLastSlash:])
}

// record converts a record set. ok is false for the SOA and NS records of the apex.
// The result has Set if the webhook can manage the record set, Foreign if it must not be changed, and neither if it has no values.
func (z zoneID) record(s *recordSet) (r record, ok bool) {
	typ := s.recordType()
	isApexNS := typ == "NS" && s.Name == "@"
	if typ == "SOA" || isApexNS {
		return r, false
	}

	set := backend.RRset{Key: backend.Key{Name: z.absolute(s.Name), Type: typ}, TTL: seconds(s.Properties.TTL), Values: s.values()}
	canonical, errInvalid := backend.Canonical(set)
	r = record{Key: canonical.Key, Raw: stored{etag: s.Etag, metadata: s.Properties.Metadata}}
	if errInvalid != nil { // there is no canonical key
		r.Key = backend.Key{Name: strings.ToLower(set.Name), Type: typ}
	}

	switch {
	case s.Properties.TargetResource.ID != "":
		r.Foreign = foreign("it is an alias of " + s.Properties.TargetResource.ID)
	case s.Properties.TrafficManagementProfile.ID != "":
		r.Foreign = foreign("it is linked to " + s.Properties.TrafficManagementProfile.ID)
	case s.Properties.IsAutoRegistered:
		r.Foreign = foreign("it was registered automatically for a virtual machine")
	case errInvalid != nil:
		r.Foreign = foreign("it cannot be read: " + errInvalid.Error())
	case !slices.Contains(types(), typ):
		r.Foreign = foreign("this webhook does not support it; existing records of this type are kept unchanged")
	case len(set.Values) > 0:
		r.Set = &canonical
	default:
		r.Raw.emptyTTL = set.TTL // an undo needs it to restore the empty record set
	}
	return r, true
}

// foreign returns why a record set is not changed.
func foreign(why string) error { return fmt.Errorf("%w: %s", backend.ErrConflict, why) }
