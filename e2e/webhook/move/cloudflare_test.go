package move_test

import (
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
)

// cloudflareSite is a fake of the calls that external-dns makes to Cloudflare's API. The ID of a zone is its name.
type cloudflareSite struct {
	cloud
	mu     sync.Mutex
	byZone map[string][]cloudflareRecord
}

type cloudflareRecord struct {
	ID       string `json:"id"`
	Name     string `json:"name"`
	Type     string `json:"type"`
	Content  string `json:"content"`
	TTL      int    `json:"ttl"`
	Proxied  bool   `json:"proxied"`
	Priority int    `json:"priority,omitempty"`
	Comment  string `json:"comment,omitempty"`
}

// cloudflareBatch has changes that are made in this order, and either all or none.
type cloudflareBatch struct {
	Deletes []cloudflareRecord `json:"deletes"`
	Puts    []cloudflareRecord `json:"puts"`
	Posts   []cloudflareRecord `json:"posts"`
}

func newCloudflare(t *testing.T, zones []zone) *cloudflareSite {
	s := &cloudflareSite{cloud: cloud{t: t, zones: zones}, byZone: map[string][]cloudflareRecord{}}
	mux := http.NewServeMux()
	const records = " /zones/{zone}/dns_records"
	mux.Handle("GET /zones", s.handler(s.listZones))
	mux.Handle("GET /zones/{zone}", s.handler(func(r *http.Request) (any, error) {
		return cloudflareZone(r.PathValue("zone")), nil
	}))
	mux.Handle("GET"+records, s.handler(func(r *http.Request) (any, error) {
		return pageOf(r, s.byZone[r.PathValue("zone")]), nil
	}))
	mux.Handle("POST"+records+"/batch", s.handler(s.changeBatch))
	for _, pattern := range []string{"POST" + records, "PUT" + records + "/{id}", "DELETE" + records + "/{id}"} {
		mux.Handle(pattern, s.handler(s.changeOne))
	}

	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	s.platform = append(withoutInternet(t, nil), "CLOUDFLARE_BASE_URL="+server.URL+"/")
	return s
}

func (s *cloudflareSite) handler(call func(*http.Request) (any, error)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		s.mu.Lock()
		defer s.mu.Unlock()
		var result any
		err := errors.New("invalid request headers")
		if r.Header.Get("Authorization") == "Bearer token" {
			result, err = call(r)
		}

		w.Header().Set("Content-Type", "application/json")
		response := fields{"success": true, "errors": list{}, "result": result}
		if err != nil {
			w.WriteHeader(http.StatusBadRequest)
			const validationError = 1004
			response = fields{"success": false, "errors": list{fields{"code": validationError, "message": err.Error()}}}
		}
		_ = json.NewEncoder(w).Encode(response) // the client reports an incomplete response
	}
}

func cloudflareZone(name string) fields {
	return fields{"id": name, "name": name, "plan": fields{"is_subscribed": false}}
}

// pageOf puts all items on the first page. It never returns nil, which JSON would encode as null.
func pageOf[T any](r *http.Request, all []T) []T {
	if page := r.FormValue("page"); page != "" && page != "1" {
		return []T{}
	}
	return append([]T{}, all...)
}

func (s *cloudflareSite) listZones(r *http.Request) (any, error) {
	var all []fields
	for _, z := range s.zones {
		all = append(all, cloudflareZone(z.name))
	}
	return pageOf(r, all), nil
}

func (s *cloudflareSite) changeBatch(r *http.Request) (any, error) {
	var batch cloudflareBatch
	if err := json.NewDecoder(r.Body).Decode(&batch); err != nil {
		return nil, err
	}
	return &batch, s.apply(r.PathValue("zone"), batch)
}

func (s *cloudflareSite) changeOne(r *http.Request) (any, error) {
	// The batch shares this slice, so the response has the ID that apply assigns. A DELETE has no body.
	one := []cloudflareRecord{{ID: r.PathValue("id")}}
	if err := json.NewDecoder(r.Body).Decode(&one[0]); err != nil && r.Method != http.MethodDelete {
		return nil, err
	}
	var batch cloudflareBatch
	switch r.Method {
	case http.MethodDelete:
		batch.Deletes = one
	case http.MethodPut:
		batch.Puts = one
	case http.MethodPost:
		batch.Posts = one
	}
	return &one[0], s.apply(r.PathValue("zone"), batch)
}

func (s *cloudflareSite) apply(zone string, batch cloudflareBatch) error {
	records := slices.Clone(s.byZone[zone])
	// A put deletes the old record here, and adds the new one below.
	for _, old := range slices.Concat(batch.Deletes, batch.Puts) {
		i := slices.IndexFunc(records, func(r cloudflareRecord) bool { return r.ID == old.ID })
		if i < 0 {
			return errors.New("record does not exist")
		}
		records = slices.Delete(records, i, i+1)
	}

	for i := range batch.Posts {
		batch.Posts[i].ID = rand.Text()
	}
	for _, r := range slices.Concat(batch.Puts, batch.Posts) {
		r.Content = strings.TrimSuffix(r.Content, ".")
		if r.Proxied {
			r.TTL = 1 // automatic
		}
		if slices.ContainsFunc(records, r.conflicts) {
			return errors.New("a record with that host already exists")
		}
		records = append(records, r)
	}
	s.byZone[zone] = records
	return nil
}

func (r cloudflareRecord) conflicts(other cloudflareRecord) bool {
	if r.Name != other.Name {
		return false
	}
	isAddress := func(typ string) bool { return typ == "A" || typ == "AAAA" || typ == "CNAME" }
	hasCNAME := r.Type == "CNAME" || other.Type == "CNAME"
	isBesideCNAME := hasCNAME && isAddress(r.Type) && isAddress(other.Type)
	isDuplicate := r.Type == other.Type && r.Content == other.Content
	return isBesideCNAME || isDuplicate
}

func (s *cloudflareSite) access(string) access {
	flags := []string{"--provider=cloudflare", "--batch-change-interval=0s"}
	return access{flags: flags, env: []string{"CF_API_TOKEN=token"}, platform: s.platform}
}

func (s *cloudflareSite) records() (all []record) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, z := range s.zones {
		for _, r := range s.byZone[z.name] {
			all = append(all, record{z, r.Name, r.Type, r.Content, fmt.Sprintf("ttl=%d proxied=%t %s", r.TTL, r.Proxied, r.Comment)})
		}
	}
	return all
}

func (s *cloudflareSite) clone() site {
	s.mu.Lock()
	defer s.mu.Unlock()
	c := newCloudflare(s.t, s.zones)
	for name, records := range s.byZone {
		c.byZone[name] = slices.Clone(records)
	}
	return c
}
