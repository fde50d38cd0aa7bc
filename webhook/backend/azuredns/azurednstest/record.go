package azurednstest

import (
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/apicall/apicalltest"
)

// zone is a DNS zone with its record sets, by apicalltest.Key of their relative names.
type zone struct {
	subscription, group, name string
	kind                      Kind
	sets                      apicalltest.Sorted[*recordSet]
}

// provider returns the resource type of zones in the spelling of the services.
func (k Kind) provider() string {
	if k == Private {
		return "Microsoft.Network/privateDnsZones"
	}
	return "Microsoft.Network/dnszones"
}

func (z *zone) id() string {
	return "/subscriptions/" + z.subscription + "/resourceGroups/" + z.group + "/providers/" + z.kind.provider() + "/" + z.name
}

// relative returns a name without the zone, or "@" for the apex.
func (z *zone) relative(name string) string {
	if name == z.name {
		return "@"
	}
	return strings.TrimSuffix(name, "."+z.name)
}

// absolute is the opposite of relative.
func (z *zone) absolute(relative string) string {
	if relative == "@" {
		return z.name
	}
	return relative + "." + z.name
}

func (z *zone) get(name, typ string) *recordSet { return z.sets.Get(apicalltest.Key(name, typ)) }

// json returns the zone as the API does.
func (z *zone) json() json.RawMessage {
	return apicalltest.JSON(map[string]any{
		"id": z.id(), "name": z.name, "type": z.kind.provider(), "location": "global", "tags": map[string]string{},
		"properties": map[string]any{"numberOfRecordSets": z.sets.Len()},
	})
}

// add adds or replaces a record set. Its JSON is stored, because listings contain it often.
func (z *zone) add(set *recordSet, etag string) {
	properties := map[string]json.RawMessage{"fqdn": apicalltest.JSON(z.absolute(set.name) + ".")}
	if z.kind == Private {
		properties["isAutoRegistered"] = apicalltest.JSON(false)
	} else {
		properties["targetResource"] = apicalltest.JSON(struct{}{})
		properties["provisioningState"] = apicalltest.JSON("Succeeded")
	}
	for key, value := range set.properties {
		if z.kind == Private {
			key = privateKey(key)
		}
		properties[key] = value
	}
	set.etag = etag
	set.json = apicalltest.JSON(map[string]any{
		"id": z.id() + "/" + set.typ + "/" + set.name, "name": set.name, "type": z.kind.provider() + "/" + set.typ, "etag": etag,
		"properties": properties,
	})
	z.sets.Put(apicalltest.Key(set.name, set.typ), set)
}

// recordSet is a record set. It is not changed after it was added to a zone.
type recordSet struct {
	name, typ  string // relative to the zone
	etag       string
	properties map[string]json.RawMessage // by their keys in the public API
	json       json.RawMessage            // the whole record set, in the API of its zone
}

// recordKey returns the key of the records of a type in the public API.
func recordKey(typ string) string {
	switch typ {
	case "CAA":
		return "caaRecords"
	case "CNAME", "SOA":
		return typ + "Record"
	}
	return typ + "Records"
}

// privateKey returns the key in the private API, for example "aaaaRecords" for "AAAARecords".
func privateKey(key string) string {
	if key == "TTL" {
		return "ttl"
	}
	for _, suffix := range []string{"Record", "Records"} {
		if typ, found := strings.CutSuffix(key, suffix); found {
			return strings.ToLower(typ) + suffix
		}
	}
	return key
}

// publicKeys returns the keys of the public API, by those of the private API.
func publicKeys() map[string]string {
	keys := map[string]string{"ttl": "TTL"}
	for typ := range recordTypes() {
		key := recordKey(typ)
		keys[privateKey(key)] = key
	}
	return keys
}

// recordTypes returns the types that record sets can have, with the fields of their records in the order of zone files.
func recordTypes() map[string][]string {
	return map[string][]string{
		"A": {"ipv4Address"}, "AAAA": {"ipv6Address"}, "CAA": {"flags", "tag", "value"}, "CNAME": {"cname"}, "MX": {"preference", "exchange"},
		"NS": {"nsdname"}, "PTR": {"ptrdname"}, "SRV": {"priority", "weight", "port", "target"}, "TXT": {"value"},
		"SOA": {"host", "email", "serialNumber"},
	}
}

// parseRecordSet reads the properties of a record set, with the keys of either API.
func parseRecordSet(name, typ string, properties []byte) (*recordSet, error) {
	set := &recordSet{name: name, typ: typ, properties: map[string]json.RawMessage{}}
	var raw map[string]json.RawMessage
	if err := json.Unmarshal(properties, &raw); err != nil {
		return nil, err
	}
	public := publicKeys()
	for key, value := range raw {
		if known, ok := public[key]; ok {
			key = known
		}
		set.properties[key] = value
	}
	_, err := set.records(typ) // checks that they can be decoded
	return set, err
}

// ttl returns the TTL in seconds, or -1 if there is none.
func (r *recordSet) ttl() int64 {
	ttl := int64(-1)
	_ = json.Unmarshal(r.properties["TTL"], &ttl) // an error leaves the -1
	return ttl
}

// records returns the records of a type. Their fields are numbers, strings, and lists of strings.
func (r *recordSet) records(typ string) (records []map[string]any, err error) {
	raw := r.properties[recordKey(typ)]
	if len(raw) > 0 && raw[0] == '{' { // CNAME and SOA have one object instead of a list
		raw = slices.Concat([]byte("["), raw, []byte("]"))
	}
	if raw != nil {
		err = json.Unmarshal(raw, &records)
	}
	return records, err
}

// values returns the records as text.
func (r *recordSet) values() (values []string) {
	records, _ := r.records(r.typ) // checked when the record set was parsed
	for _, record := range records {
		var words []string
		for _, field := range recordTypes()[r.typ] {
			words = append(words, strings.Join(stringsOf(record[field]), ""))
		}
		values = append(values, strings.Join(words, " "))
	}
	return values
}

// stringsOf returns the strings in the field of a record.
func stringsOf(field any) (all []string) {
	list, ok := field.([]any)
	if !ok {
		list = []any{field}
	}
	for _, v := range list {
		all = append(all, fmt.Sprint(v))
	}
	return all
}

// isApexSOAOrNS reports whether the record set is the SOA or NS record set of the apex.
func (r *recordSet) isApexSOAOrNS() bool { return r.name == "@" && (r.typ == "SOA" || r.typ == "NS") }

func (r *recordSet) rrset(z *zone) backend.RRset {
	set := backend.RRset{Key: backend.Key{Name: z.absolute(r.name), Type: r.typ}, TTL: seconds(max(0, r.ttl())), Values: r.values()}
	if canonical, err := backend.Canonical(set); err == nil {
		return canonical
	}
	return set
}

// newRecordSet returns a record set with these values, as the portal writes it.
func newRecordSet(name, typ string, ttl int64, values ...string) *recordSet {
	records := make([]map[string]any, len(values))
	for i, v := range values {
		records[i] = newRecord(typ, v)
	}
	properties := map[string]json.RawMessage{"TTL": apicalltest.JSON(ttl), recordKey(typ): apicalltest.JSON(records)}
	if strings.HasSuffix(recordKey(typ), "Record") { // singular: one object instead of a list
		properties[recordKey(typ)] = apicalltest.JSON(records[0])
	}
	return &recordSet{name: name, typ: typ, properties: properties}
}

// newRecord returns the fields of a record with this value.
func newRecord(typ, value string) map[string]any {
	fields := recordTypes()[typ]
	if typ == "TXT" {
		return map[string]any{"value": chunks(value, maxStringLength)}
	}
	record := map[string]any{fields[0]: value}
	if len(fields) == 1 {
		return record
	}
	// Each word is a field, such as the preference and the exchange in "10 mail.example.org".
	for i, word := range strings.Fields(value) {
		record[fields[i]] = word
		if n, err := strconv.Atoi(word); err == nil {
			record[fields[i]] = n
		}
	}
	return record
}

// chunks cuts a text into strings of at most n bytes.
func chunks(s string, n int) []string {
	out := []string{}
	for chunk := range slices.Chunk([]byte(s), n) {
		out = append(out, string(chunk))
	}
	return out
}
