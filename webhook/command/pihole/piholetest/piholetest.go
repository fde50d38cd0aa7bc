// Package piholetest is a fake of the calls that external-dns makes to the API of Pi-hole 6.
package piholetest

import (
	"crypto/rand"
	"encoding/json"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"sync"
)

// Password is the password that the fake accepts.
const Password = "secret"

// The keys of Pi-hole's lists of records.
const (
	Hosts   = "hosts"        // lines such as "10.0.0.5 nas nas.example.org"
	Aliases = "cnameRecords" // lines such as "files.example.org,nas.example.org,300"
)

const (
	maxSessions   = 16
	sessionHeader = "X-FTL-SID" // only the first one counts
)

// Server is the API. Like Pi-hole, it stores lines as they are, and only finds a line by its exact text.
type Server struct {
	mux *http.ServeMux

	mu       sync.Mutex
	lines    map[string][]string
	sessions map[string]bool
	isDown   bool
	changes  int
}

type fields = map[string]any

// New returns a server without records.
func New() *Server {
	s := &Server{mux: http.NewServeMux(), lines: map[string][]string{Hosts: {}, Aliases: {}}, sessions: map[string]bool{}}
	s.handle("POST /api/auth", s.logIn)
	s.handle("GET /api/auth", s.checkSession)
	s.handle("DELETE /api/auth", s.withSession(s.logOut))
	s.handle("GET /api/config/dns/{list}", s.withSession(s.list))
	s.handle("PUT /api/config/dns/{list}/{line}", s.withSession(s.add))
	s.handle("DELETE /api/config/dns/{list}/{line}", s.withSession(s.remove))
	return s
}

// ServeHTTP responds to a call, or closes the connection while the server is down.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.isDown {
		panic(http.ErrAbortHandler)
	}
	s.mux.ServeHTTP(w, r)
}

// SetDown begins or ends an outage. All sessions end, as they do after half an hour without a call.
func (s *Server) SetDown(isDown bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.isDown = isDown
	clear(s.sessions)
}

// Add adds lines to a list, as a user would in the settings.
func (s *Server) Add(list string, lines ...string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.lines[list] = append(s.lines[list], lines...)
}

// Lines returns the sorted lines of both lists.
func (s *Server) Lines() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Sorted(slices.Values(slices.Concat(s.lines[Hosts], s.lines[Aliases])))
}

// Sessions returns the number of open sessions.
func (s *Server) Sessions() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.sessions)
}

// Changes returns how many lines the API has added or deleted.
func (s *Server) Changes() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.changes
}

// call returns the status and the body of a response.
type call func(*http.Request) (int, fields)

func (s *Server) handle(pattern string, c call) {
	s.mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
		status, body := c(r)
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(status)
		if body != nil {
			body["took"] = 0.003
			_ = json.NewEncoder(w).Encode(body)
		}
	})
}

func failure(status int, key, message string) (int, fields) {
	return status, fields{"error": fields{"key": key, "message": message, "hint": nil}}
}

func (s *Server) withSession(c call) call {
	return func(r *http.Request) (int, fields) {
		if !s.sessions[r.Header.Get(sessionHeader)] {
			return failure(http.StatusUnauthorized, "unauthorized", "Unauthorized")
		}
		return c(r)
	}
}

func (s *Server) logIn(r *http.Request) (int, fields) {
	var login struct{ Password string }
	switch err := json.NewDecoder(r.Body).Decode(&login); {
	case err != nil:
		return failure(http.StatusBadRequest, "bad_request", "No valid JSON payload found")
	case login.Password != Password:
		return http.StatusUnauthorized, fields{"session": fields{"valid": false, "sid": nil, "message": "password incorrect"}}
	case len(s.sessions) >= maxSessions:
		return failure(http.StatusTooManyRequests, "api_seats_exceeded", "API seats exceeded")
	}
	id := rand.Text()
	s.sessions[id] = true
	return http.StatusOK, fields{"session": fields{"valid": true, "sid": id, "validity": 1800, "message": "password correct"}}
}

func (s *Server) checkSession(r *http.Request) (int, fields) {
	if id := r.Header.Get(sessionHeader); s.sessions[id] {
		return http.StatusOK, fields{"session": fields{"valid": true, "sid": id}}
	}
	return http.StatusUnauthorized, fields{"session": fields{"valid": false, "sid": nil}}
}

func (s *Server) logOut(r *http.Request) (int, fields) {
	delete(s.sessions, r.Header.Get(sessionHeader))
	return http.StatusNoContent, nil
}

func (s *Server) list(r *http.Request) (int, fields) {
	list := r.PathValue("list")
	return http.StatusOK, fields{"config": fields{"dns": fields{list: s.lines[list]}}}
}

func (s *Server) add(r *http.Request) (int, fields) {
	list, line := r.PathValue("list"), r.PathValue("line")
	if slices.Contains(s.lines[list], line) {
		return failure(http.StatusBadRequest, "bad_request", "Item already present")
	}
	address, _, _ := strings.Cut(line, " ")
	if _, err := netip.ParseAddr(address); list == Hosts && (err != nil || strings.Contains(line, "*")) {
		return failure(http.StatusBadRequest, "bad_request", "Invalid value")
	}
	s.lines[list] = append(s.lines[list], line)
	s.changes++
	return http.StatusCreated, fields{}
}

func (s *Server) remove(r *http.Request) (int, fields) {
	list := r.PathValue("list")
	i := slices.Index(s.lines[list], r.PathValue("line"))
	if i < 0 {
		return http.StatusNotFound, fields{}
	}
	s.lines[list] = slices.Delete(s.lines[list], i, i+1)
	s.changes++
	return http.StatusNoContent, nil
}
