package ganditest

import (
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/miekg/dns"

	"github.com/spokedns/spokedns/webhook/backend/apicall/apicalltest"
)

// Comments in this file name the source of a behavior: "livedns" is Gandi's API documentation, and the others, such as octodns and
// dnscontrol, are clients of the real service.

// Record is an RRset in LiveDNS.
type Record struct {
	Name   string   `json:"rrset_name"` // relative to the domain, "@" for the apex
	Type   string   `json:"rrset_type"`
	TTL    int      `json:"rrset_ttl"` // seconds
	Values []string `json:"rrset_values"`
	Href   string   `json:"rrset_href,omitempty"`
}

// domain is a domain with its RRsets, by apicalltest.Key of their relative names.
type domain struct {
	name    string
	records apicalltest.Sorted[*Record]
	limit   int // of the RRsets; 0: none
}

// created is the response to a write.
func created() response {
	return reply(http.StatusCreated, map[string]string{"message": "DNS Record Created"})
}

// deleted is the response to a delete.
func deleted() response { return response{status: http.StatusNoContent} }

func (d *domain) get(*http.Request) response {
	return reply(http.StatusOK, map[string]any{"fqdn": d.name, "automatic_snapshots": false})
}

func nameServers(*domain, *http.Request) response {
	return reply(http.StatusOK, []string{"ns-1-a.gandi.net", "ns-2-b.gandi.net", "ns-3-c.gandi.net"})
}

// all returns every RRset. LiveDNS lists neither the SOA nor the NS records of the domain itself.
func (d *domain) all() (all []Record) {
	for _, r := range d.records.From("") {
		all = append(all, *r)
	}
	return all
}

// at returns the RRsets of a name.
func (d *domain) at(name string) (all []Record) {
	for _, r := range d.records.From(apicalltest.Key(name, "")) {
		if r.Name != name {
			break
		}
		all = append(all, *r)
	}
	return all
}

// nameAndType returns the name and type in the path of a request. Names are case-sensitive (DNSControl/dnscontrol#3581).
func nameAndType(r *http.Request) (name, typ string) {
	return r.PathValue("name"), strings.ToUpper(r.PathValue("type"))
}

// create is POST /records. An existing record is a conflict (terraform-provider-gandi #106), unless it has the same values. Then it is kept
// unchanged, and the status is 200 (livedns; GandiV5::LiveDNS::Domain#add_record returns its message).
func (d *domain) create(r *http.Request) response {
	var rec Record
	if refused := decode(r, &rec); refused != nil {
		return *refused
	}
	rec.Type = strings.ToUpper(rec.Type)
	existing := d.records.Get(apicalltest.Key(rec.Name, rec.Type))
	switch {
	case existing == nil && d.limit > 0 && d.records.Len() >= d.limit:
		return invalid("rrset_name", "the limit of records is reached") // a guess
	case existing == nil:
		return d.put(rec)
	case d.sameValues(*existing, rec):
		return reply(http.StatusOK, map[string]string{"message": "A DNS Record already exists with same value"})
	}
	return failure(http.StatusConflict, "dns-record", "Duplicate Entry", "A DNS Record already exists with same value")
}

// sameValues reports whether rec has the values of an existing record, in any order.
func (d *domain) sameValues(existing, rec Record) bool {
	normalized, why := d.normalize(rec)
	a := slices.Sorted(slices.Values(existing.Values))
	b := slices.Sorted(slices.Values(normalized.Values))
	return why == nil && slices.Equal(a, b)
}

func (s *Server) getName(d *domain, r *http.Request) response {
	name, _ := nameAndType(r)
	all := d.at(name)
	if all == nil && s.options.MissingName {
		return notFound()
	}
	return reply(http.StatusOK, append([]Record{}, all...)) // never nil, which is null in JSON
}

// putName is PUT /records/{name}. It replaces all RRsets of the name.
func (d *domain) putName(r *http.Request) response {
	name, _ := nameAndType(r)
	var body struct{ Items []Record }
	if refused := decode(r, &body); refused != nil {
		return *refused
	}
	if len(body.Items) == 0 {
		return invalid("items", "Required") // a guess: deleting has a method of its own
	}
	for i, rec := range body.Items {
		rec.Name = name
		rec.Type = strings.ToUpper(rec.Type)
		if slices.ContainsFunc(body.Items[:i], func(o Record) bool { return o.Type == rec.Type }) {
			return invalid("items", "duplicate rrset "+rec.Type)
		}
		normalized, why := d.normalize(rec)
		if why != nil {
			return invalid("items", fmt.Sprintf("%s (param: %s %s %v)", why.description, rec.Name, rec.Type, rec.Values))
		}
		body.Items[i] = normalized
	}
	if why := checkCoexistence(body.Items); why != "" {
		return invalid("items", why)
	}
	d.replace(name, body.Items)
	return created()
}

func (d *domain) deleteName(r *http.Request) response {
	name, _ := nameAndType(r)
	if d.at(name) == nil {
		return notFound() // a guess; the backend accepts both responses
	}
	d.replace(name, nil)
	return deleted()
}

// replace replaces all RRsets of a name.
func (d *domain) replace(name string, with []Record) {
	for _, r := range d.at(name) {
		d.records.Delete(apicalltest.Key(name, r.Type))
	}
	for _, r := range with {
		d.records.Put(apicalltest.Key(name, r.Type), &r)
	}
}

func (d *domain) getRRset(r *http.Request) response {
	name, typ := nameAndType(r)
	rec := d.records.Get(apicalltest.Key(name, typ))
	if rec == nil {
		return failure(http.StatusNotFound, "dns-record", "Not Found", "Can't find the DNS record "+name+"/"+typ+" in the zone")
	}
	return reply(http.StatusOK, rec)
}

func (d *domain) putRRset(r *http.Request) response {
	rec := Record{}
	if refused := decode(r, &rec); refused != nil {
		return *refused
	}
	rec.Name, rec.Type = nameAndType(r)
	return d.put(rec)
}

func (d *domain) deleteRRset(r *http.Request) response {
	if d.records.Get(apicalltest.Key(nameAndType(r))) == nil {
		return notFound() // a guess; the backend accepts both responses
	}
	d.records.Delete(apicalltest.Key(nameAndType(r)))
	return deleted()
}

// put creates or replaces an RRset, if it is valid.
func (d *domain) put(rec Record) response {
	rec, why := d.normalize(rec)
	if why != nil {
		return invalid(why.field, why.description)
	}
	others := slices.DeleteFunc(d.at(rec.Name), func(r Record) bool { return r.Type == rec.Type })
	if why := checkCoexistence(append(others, rec)); why != "" {
		return invalid("rrset_type", why)
	}
	d.records.Put(apicalltest.Key(rec.Name, rec.Type), &rec)
	return created()
}

// checkCoexistence returns why the RRsets of a name cannot exist together (RFC 1034 §3.6.2). The text and the status are a guess.
func checkCoexistence(all []Record) string {
	if len(all) > 1 && slices.ContainsFunc(all, func(r Record) bool { return r.Type == "CNAME" }) {
		return "a CNAME record cannot coexist with other records of the same name"
	}
	return ""
}

// refusal is an error about a field of a body.
type refusal struct{ field, description string }

// normalize returns the RRset as LiveDNS stores it, or why it rejects it.
func (d *domain) normalize(r Record) (Record, *refusal) {
	types := strings.Fields("A AAAA ALIAS CAA CDS CNAME DNAME DS HTTPS KEY LOC MX NAPTR NS OPENPGPKEY PTR RP SPF SRV SSHFP SVCB TLSA TXT WKS")
	fqdn := r.Name + "." + d.name
	if r.Name == "@" {
		fqdn = d.name
	}
	_, valid := dns.IsDomainName(fqdn)
	switch {
	case !slices.Contains(types, r.Type): // livedns: the enumeration of rrset_type
		return r, &refusal{"rrset_type", fmt.Sprintf("%q is not one of %s", r.Type, strings.Join(types, ", "))}
	case r.Name == "" || !valid || strings.HasSuffix(r.Name, "."):
		return r, &refusal{"rrset_name", fmt.Sprintf("%q is not a valid name", r.Name)}
	case r.Name == "@" && (r.Type == "CNAME" || r.Type == "NS"): // dnscontrol: "Gandi does not support changing apex NS records"
		return r, &refusal{"rrset_type", r.Type + " is not allowed at the domain's own name"}
	case r.Type == "ALIAS" && r.Name != "@": // octodns: "only '@' is allowed for ALIAS records"
		return r, &refusal{"rrset_name", "only '@' is allowed for ALIAS records"}
	}

	if r.TTL == 0 {
		r.TTL = 10800 // livedns: the default
	}
	switch {
	case r.TTL < 300: // octodns issue 1234: "60 is less than minimum value 300"
		return r, &refusal{"rrset_ttl", fmt.Sprintf("%d is less than minimum value 300", r.TTL)}
	case r.TTL > 2592000: // dnscontrol issue 108: "2629800 is greater than maximum value 2592000"
		return r, &refusal{"rrset_ttl", fmt.Sprintf("%d is greater than maximum value 2592000", r.TTL)}
	}
	return d.normalizeValues(r)
}

// normalizeValues is the part of normalize that concerns the values.
func (d *domain) normalizeValues(r Record) (Record, *refusal) {
	if len(r.Values) == 0 {
		return r, &refusal{"rrset_values", "Required"}
	}
	if r.Type == "CNAME" && len(r.Values) > 1 {
		return r, &refusal{"rrset_values", "a CNAME record has one value"}
	}
	values := make([]string, len(r.Values))
	for i, v := range r.Values {
		shown, err := d.value(r.Type, v)
		if err != nil { // octodns: "'6.2.3.4.': invalid hostname"
			return r, &refusal{"rrset_values", fmt.Sprintf("'%s': %s", v, err)}
		}
		if slices.Contains(values[:i], shown) {
			return r, &refusal{"rrset_values", fmt.Sprintf("'%s': duplicate value", v)}
		}
		values[i] = shown
	}
	r.Values = values
	return r, nil
}

// Put adds or replaces an RRset without checking it, as another client would. It panics if the domain does not exist.
func (s *Server) Put(name string, r Record) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.domains.Get(name).records.Put(apicalltest.Key(r.Name, r.Type), &r)
}

// Remove deletes an RRset. It panics if the domain does not exist.
func (s *Server) Remove(name, rrset, typ string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.domains.Get(name).records.Delete(apicalltest.Key(rrset, typ))
}

// Records returns all RRsets of a domain, sorted by name and type, or nil if the domain does not exist.
func (s *Server) Records(name string) []Record {
	s.mu.Lock()
	defer s.mu.Unlock()
	if d := s.domains.Get(name); d != nil {
		return d.all()
	}
	return nil
}

// AddDomain creates a domain.
func (s *Server) AddDomain(name string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.domains.Put(name, &domain{name: name, records: apicalltest.NewSorted[*Record](), limit: s.options.MaxRecords})
}

// RemoveDomain deletes a domain with all its records.
func (s *Server) RemoveDomain(name string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.domains.Delete(name)
}
