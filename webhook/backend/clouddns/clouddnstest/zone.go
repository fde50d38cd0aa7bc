package clouddnstest

import (
	"cmp"
	"encoding/base64"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/spokedns/spokedns/webhook/backend/apicall/apicalltest"
)

// Zone is a managed zone.
type Zone struct {
	Project    string
	Name       string // resource name of the managed zone
	DNSName    string // with or without its trailing dot
	Visibility string // "public" or "private"; "": public
	Config     string // set for a zone that cannot contain records: "forwardingConfig", "peeringConfig", …
}

// Record is an RRset in Cloud DNS.
type Record struct {
	Name          string         `json:"name"`
	Type          string         `json:"type"`
	TTL           int64          `json:"ttl"`
	Rrdatas       []string       `json:"rrdatas,omitempty"`
	RoutingPolicy map[string]any `json:"routingPolicy,omitempty"`
}

func (r Record) key() string { return apicalltest.Key(r.Name, r.Type) }

type zone struct {
	Zone
	id   uint64
	sets apicalltest.Sorted[*Record] // by Record.key
}

// AddZone creates a zone with its SOA and NS records and returns its ID.
func (s *Server) AddZone(z Zone) uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	z.DNSName = strings.TrimSuffix(z.DNSName, ".") + "."
	z.Visibility = cmp.Or(z.Visibility, "public")
	s.nextID += 7 // an arbitrary step: IDs are not consecutive
	added := &zone{Zone: z, id: s.nextID, sets: apicalltest.NewSorted[*Record]()}
	for _, r := range []Record{
		{Name: z.DNSName, Type: "NS", TTL: 21600, Rrdatas: []string{"ns-cloud-a1.googledomains.com.", "ns-cloud-a2.googledomains.com."}},
		{Name: z.DNSName, Type: "SOA", TTL: 21600,
			Rrdatas: []string{"ns-cloud-a1.googledomains.com. cloud-dns-hostmaster.google.com. 1 21600 3600 259200 300"}},
	} {
		added.sets.Put(r.key(), &r)
	}
	s.zones = append(s.zones, added)
	return added.id
}

// DeleteZone deletes a managed zone with its records.
func (s *Server) DeleteZone(project, name string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.zones = slices.DeleteFunc(s.zones, func(z *zone) bool { return z.Project == project && z.Name == name })
}

// Put adds or replaces an RRset, as another client would. It panics if the zone does not exist.
func (s *Server) Put(project, name string, r Record) {
	s.mu.Lock()
	defer s.mu.Unlock()
	r = normalized(r)
	s.find(project, name).sets.Put(r.key(), &r)
}

// Remove deletes an RRset, as another client would.
func (s *Server) Remove(project, name, owner, typ string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.find(project, name).sets.Delete(apicalltest.Key(owner, typ))
}

// Records returns all RRsets of a zone, sorted by name and type.
func (s *Server) Records(project, name string) (all []Record) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, r := range s.find(project, name).sets.From("") {
		all = append(all, *r)
	}
	return all
}

// find returns a managed zone by its name or ID, or nil if it does not exist. mu is locked.
func (s *Server) find(project, nameOrID string) *zone {
	for _, z := range s.zones {
		if z.Project == project && (z.Name == nameOrID || strconv.FormatUint(z.id, 10) == nameOrID) {
			return z
		}
	}
	return nil
}

// at returns the RRsets of a name.
func (z *zone) at(name string) (sets []*Record) {
	for _, r := range z.sets.From(apicalltest.Key(name, "")) {
		if r.Name != name {
			break
		}
		sets = append(sets, r)
	}
	return sets
}

func (z *zone) resource() map[string]any {
	r := map[string]any{
		"kind": "dns#managedZone", "id": strconv.FormatUint(z.id, 10), "name": z.Name, "dnsName": z.DNSName, "visibility": z.Visibility,
	}
	if z.Config != "" {
		r[z.Config] = map[string]any{"kind": "dns#" + z.Config}
	}
	return r
}

// listZones is managedZones.list: "dnsName restricts the list to return only zones with this domain name".
func (s *Server) listZones(r *http.Request) (any, *refusal) {
	found := apicalltest.NewSorted[map[string]any]()
	for _, z := range s.zones {
		dnsName := r.FormValue("dnsName")
		matchesName := dnsName == "" || dnsName == z.DNSName
		if z.Project == r.PathValue("project") && matchesName {
			found.Put(z.Name, z.resource())
		}
	}
	zones, next, why := page(r, s.limits.ZonesPage, found)
	return map[string]any{"kind": "dns#managedZonesListResponse", "managedZones": zones, "nextPageToken": next}, why
}

func (s *Server) getZone(r *http.Request) (any, *refusal) {
	z, why := s.zoneOf(r)
	if why != nil {
		return nil, why
	}
	return z.resource(), nil
}

// zoneOf returns the zone in the path of a request: "the managed zone name or ID".
func (s *Server) zoneOf(r *http.Request) (*zone, *refusal) {
	name := r.PathValue("zone")
	z := s.find(r.PathValue("project"), name)
	if z == nil {
		return nil, refuse(http.StatusNotFound, "notFound", "The 'parameters.managedZone' resource named '%s' does not exist.", name)
	}
	return z, nil
}

// listSets is resourceRecordSets.list: "you must also specify the name parameter" with type.
func (s *Server) listSets(r *http.Request) (any, *refusal) {
	z, why := s.zoneOf(r)
	if why != nil {
		return nil, why
	}
	name, typ := r.FormValue("name"), r.FormValue("type")
	if typ != "" && name == "" {
		return nil, refuse(http.StatusBadRequest, "required", "Required parameter is missing: 'parameters.name'")
	}

	sets := z.sets
	if name != "" {
		sets = apicalltest.NewSorted[*Record]()
		for _, r := range z.at(name) {
			if typ == "" || r.Type == typ {
				sets.Put(r.key(), r)
			}
		}
	}
	found, next, why := page(r, s.limits.Page, sets)
	return map[string]any{"kind": "dns#resourceRecordSetsListResponse", "rrsets": found, "nextPageToken": next}, why
}

// page returns the part of a list that maxResults and pageToken specify. Tokens contain the key of the next element. They are encoded,
// because clients must not interpret them.
func page[V any](r *http.Request, pageSize int, all apicalltest.Sorted[V]) (found []V, next string, why *refusal) {
	if v := r.FormValue("maxResults"); v != "" {
		requested, err := strconv.Atoi(v)
		if err != nil || requested < 1 {
			return nil, "", refuse(http.StatusBadRequest, "invalid", "Invalid value for 'parameters.maxResults': '%s'", v)
		}
		pageSize = min(pageSize, requested)
	}

	const prefix = "from "
	from := ""
	if token := r.FormValue("pageToken"); token != "" {
		decoded, err := base64.RawURLEncoding.DecodeString(token)
		key, ok := strings.CutPrefix(string(decoded), prefix)
		if err != nil || !ok {
			return nil, "", refuse(http.StatusBadRequest, "invalid", "Invalid value for 'parameters.pageToken': '%s'", token)
		}
		from = key
	}

	found, next = apicalltest.Page(all.From(from), pageSize)
	if next != "" {
		next = base64.RawURLEncoding.EncodeToString([]byte(prefix + next))
	}
	return found, next, nil
}
