// Package cloudflaretest is a fake of the calls that external-dns makes to Cloudflare's API.
package cloudflaretest

import (
	"crypto/rand"
	"encoding/json"
	"errors"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
)

// Token is the API token that the fake accepts.
const Token = "token"

// Cloudflare allows a user 1,200 calls in five minutes, and blocks all calls for five minutes after that.
const (
	maxCalls = 1200
	window   = 5 * time.Minute
)

// FreePlan is the number of records in a free zone that was created since September 2024, and of the changes in its batches.
const FreePlan = 200

var errFull = errors.New("record quota exceeded")

// Server is the API. The ID of a zone is its name.
type Server struct {
	http.Handler
	Delay time.Duration // of each response; it must be set before the first call
	// Plan is the limit of the records in a zone, and of the changes in a batch. It is FreePlan, unless it is set before the first call.
	Plan  int
	zones []string

	mu           sync.Mutex
	byZone       map[string][]Record
	calls        []time.Time // within the window
	blockedUntil time.Time
	callCount    int // since the start
}

type fields = map[string]any

// Record is a DNS record.
type Record struct {
	ID       string `json:"id"`
	Name     string `json:"name"`
	Type     string `json:"type"`
	Content  string `json:"content"`
	TTL      int    `json:"ttl"`
	Proxied  bool   `json:"proxied"`
	Priority int    `json:"priority,omitempty"`
	Comment  string `json:"comment,omitempty"`
}

// changes are made in this order, and either all or none.
type changes struct {
	Deletes []Record `json:"deletes"`
	Puts    []Record `json:"puts"`
	Posts   []Record `json:"posts"`
}

// New returns a server with empty zones.
func New(zones ...string) *Server {
	s := &Server{Plan: FreePlan, zones: zones, byZone: map[string][]Record{}}
	mux := http.NewServeMux()
	const records = " /zones/{zone}/dns_records"
	mux.Handle("GET /zones", s.handler(s.listZones))
	mux.Handle("GET /zones/{zone}", s.handler(func(r *http.Request) (any, error) {
		return zoneObject(r.PathValue("zone")), nil
	}))
	mux.Handle("GET"+records, s.handler(func(r *http.Request) (any, error) {
		const byDefault, largest = 100, 5000
		return pageOf(r, s.byZone[r.PathValue("zone")], byDefault, largest), nil
	}))
	mux.Handle("POST"+records+"/batch", s.handler(s.changeBatch))
	for _, pattern := range []string{"POST" + records, "PUT" + records + "/{id}", "DELETE" + records + "/{id}"} {
		mux.Handle(pattern, s.handler(s.changeOne))
	}

	s.Handler = mux
	return s
}

// Add creates records, as a user would in the dashboard.
func (s *Server) Add(zone string, records ...Record) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.apply(zone, changes{Posts: records})
}

// Records returns the records of a zone.
func (s *Server) Records(zone string) []Record {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.byZone[zone])
}

// Calls returns the number of all calls so far.
func (s *Server) Calls() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.callCount
}

// admits counts a call, and reports whether the quota allows it.
func (s *Server) admits(now time.Time) bool {
	s.callCount++
	if now.Before(s.blockedUntil) {
		return false
	}
	s.calls = append(slices.DeleteFunc(s.calls, func(call time.Time) bool { return now.Sub(call) >= window }), now)
	if len(s.calls) > maxCalls {
		s.blockedUntil = now.Add(window)
	}
	return len(s.calls) <= maxCalls
}

func (s *Server) handler(call func(*http.Request) (any, error)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		time.Sleep(s.Delay)
		s.mu.Lock()
		defer s.mu.Unlock()
		var result any
		const validationError, rateLimited, quotaExceeded = 1004, 971, 81045
		status, code, err := http.StatusBadRequest, validationError, errors.New("invalid request headers")
		if !s.admits(time.Now()) {
			status, code, err = http.StatusTooManyRequests, rateLimited, errors.New("please wait and consider throttling your request speed")
		} else if r.Header.Get("Authorization") == "Bearer "+Token {
			result, err = call(r)
		}
		if errors.Is(err, errFull) {
			code = quotaExceeded
		}

		w.Header().Set("Content-Type", "application/json")
		response := fields{"success": true, "errors": []any{}, "result": result}
		if err != nil {
			w.WriteHeader(status)
			response = fields{"success": false, "errors": []any{fields{"code": code, "message": err.Error()}}}
		}
		_ = json.NewEncoder(w).Encode(response) // the client reports an incomplete response
	}
}

func zoneObject(name string) fields {
	return fields{"id": name, "name": name, "plan": fields{"is_subscribed": false}}
}

// pageOf returns the requested page. It never returns nil, which JSON would encode as null.
func pageOf[T any](r *http.Request, all []T, defaultSize, largestSize int) []T {
	number := func(name string, byDefault int) int {
		if n, err := strconv.ParseFloat(r.FormValue(name), 64); err == nil && n >= 1 {
			return int(n)
		}
		return byDefault
	}
	size := min(number("per_page", defaultSize), largestSize)
	from := min((number("page", 1)-1)*size, len(all))
	return append([]T{}, all[from:min(from+size, len(all))]...)
}

func (s *Server) listZones(r *http.Request) (any, error) {
	var all []fields
	for _, z := range s.zones {
		all = append(all, zoneObject(z))
	}
	const byDefault, largest = 20, 50
	return pageOf(r, all, byDefault, largest), nil
}

func (s *Server) changeBatch(r *http.Request) (any, error) {
	var batch changes
	if err := json.NewDecoder(r.Body).Decode(&batch); err != nil {
		return nil, err
	}
	if len(batch.Deletes)+len(batch.Puts)+len(batch.Posts) > s.Plan {
		return nil, errors.New("the batch has too many changes")
	}
	return &batch, s.apply(r.PathValue("zone"), batch)
}

func (s *Server) changeOne(r *http.Request) (any, error) {
	// The batch shares this slice, so the response has the ID that apply assigns. A DELETE has no body.
	one := []Record{{ID: r.PathValue("id")}}
	if err := json.NewDecoder(r.Body).Decode(&one[0]); err != nil && r.Method != http.MethodDelete {
		return nil, err
	}
	var batch changes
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

func (s *Server) apply(zone string, batch changes) error {
	records := slices.Clone(s.byZone[zone])
	// A put deletes the old record here, and adds the new one below.
	for _, old := range slices.Concat(batch.Deletes, batch.Puts) {
		i := slices.IndexFunc(records, func(r Record) bool { return r.ID == old.ID })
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
	if len(batch.Posts) > 0 && len(records) > s.Plan {
		return errFull
	}
	s.byZone[zone] = records
	return nil
}

func (r Record) conflicts(other Record) bool {
	if r.Name != other.Name {
		return false
	}
	isAddress := func(typ string) bool { return typ == "A" || typ == "AAAA" || typ == "CNAME" }
	hasCNAME := r.Type == "CNAME" || other.Type == "CNAME"
	isBesideCNAME := hasCNAME && isAddress(r.Type) && isAddress(other.Type)
	isDuplicate := r.Type == other.Type && r.Content == other.Content
	return isBesideCNAME || isDuplicate
}
