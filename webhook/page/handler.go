package page

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/spokedns/spokedns/internal/idn"
	"github.com/spokedns/spokedns/internal/look"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/status"
	"github.com/spokedns/spokedns/webhook/view"
	"github.com/spokedns/spokedns/webhook/view/problem"
)

const (
	readTimeout   = 2 * time.Second // for reading a name's objects from the API server
	queryTimeout  = 2 * time.Second // for querying the DNS servers for a name
	rereadTimeout = 4 * time.Second // for reading its records, within the rate limit of a DNS service
)

// Handler serves the names of a source, which is nil while no configuration is active:
//
//	/                  a row for each name and object, divided into pages
//	/rows              the same as JSON, without pages
//	/names             each name in each view with all details, as JSON
//	/name/{name}       the state of a name
//	/names/{name}      the same as JSON
//	/objects/{kind}/{namespace}/{name}  the names that a Kubernetes object requests, as JSON
//	/zones             the zones: a page for browsers, otherwise text
func Handler(source func() Source, version string) http.Handler {
	mux := http.NewServeMux() // also handles HEAD, and responds to other methods with 405
	serve := func(pattern string, do func(http.ResponseWriter, *http.Request, Source)) {
		mux.HandleFunc("GET "+pattern, func(w http.ResponseWriter, r *http.Request) {
			if s := source(); s != nil {
				do(w, r, s)
				return
			}
			http.Error(w, "no configuration is active yet", http.StatusServiceUnavailable)
		})
	}
	serve("/{$}", func(w http.ResponseWriter, r *http.Request, s Source) {
		all := NewAll(s, r.URL.Query(), time.Now())
		all.Version = version
		look.Serve(w, http.StatusOK, func(b *bytes.Buffer) error { return all.Render(b) })
	})
	serve("/rows", func(w http.ResponseWriter, r *http.Request, s Source) {
		q, err := parseQuery(r.URL.Query(), rowStates())
		if q.After != "" || q.Limit != 0 {
			err = errors.New("after and limit are not supported, because the response has all rows")
		}
		if err != nil {
			sendJSON(w, http.StatusBadRequest, Problem{err.Error()})
			return
		}
		sendRows(w, s, q)
	})
	serve("/names", func(w http.ResponseWriter, r *http.Request, s Source) {
		q, err := parseQuery(r.URL.Query(), status.States())
		if err != nil {
			sendJSON(w, http.StatusBadRequest, Problem{err.Error()})
			return
		}
		sendJSON(w, http.StatusOK, Names{s.Health(), s.Names(q)})
	})
	serve("/name/{name...}", func(w http.ResponseWriter, r *http.Request, s Source) {
		status := http.StatusOK
		one := One{Now: time.Now(), Version: version, Cluster: s.Health().Cluster}
		one.From, _ = parseQuery(r.URL.Query(), rowStates()) // the list has already named the invalid filters
		var err error
		if one.Explanation, err = explain(r, s); err != nil {
			status = statusOf(err)
			one.Problem, one.IsOutside = err.Error(), status == http.StatusNotFound
		}
		look.Serve(w, status, func(b *bytes.Buffer) error { return one.Render(b) })
	})
	serve("/names/{name...}", func(w http.ResponseWriter, r *http.Request, s Source) {
		e, err := explain(r, s)
		if err != nil {
			sendJSON(w, statusOf(err), Problem{err.Error()})
			return
		}
		sendJSON(w, http.StatusOK, e)
	})
	serve("/objects/{kind}/{namespace}/{name}", func(w http.ResponseWriter, r *http.Request, s Source) {
		object := claim.Ref{Kind: claim.KindOfAlias(r.PathValue("kind")), Namespace: r.PathValue("namespace"), Name: r.PathValue("name")}
		names, err := requested(r.Context(), s, object)
		if err != nil {
			sendJSON(w, statusOf(err), Problem{err.Error()})
			return
		}
		sendJSON(w, http.StatusOK, names)
	})
	serve("/zones", func(w http.ResponseWriter, r *http.Request, s Source) {
		w.Header().Set("Vary", "Accept")
		if strings.Contains(r.Header.Get("Accept"), "text/html") {
			look.Serve(w, http.StatusOK, func(b *bytes.Buffer) error { return renderZones(b, s) })
			return
		}
		w.Header().Set("Content-Type", "text/plain; charset=utf-8")
		_ = s.ZoneTable().Write(w) // fails only if the client has disconnected
	})
	return mux
}

// sendJSON sends v as JSON.
func sendJSON(w http.ResponseWriter, status int, v any) {
	setJSONHeaders(w)
	w.WriteHeader(status)
	e := json.NewEncoder(w)
	e.SetIndent("", "  ")
	_ = e.Encode(v) // fails only if the client has disconnected
}

func setJSONHeaders(w http.ResponseWriter) {
	h := w.Header()
	h.Set("Content-Type", "application/json")
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Cache-Control", "no-store")
}

// statusOf returns 404 for NotFound, and 503 for all other errors, which may be temporary.
func statusOf(err error) int {
	if errors.As(err, new(NotFound)) {
		return http.StatusNotFound
	}
	return http.StatusServiceUnavailable
}

// requested returns the host names that an object requests. It returns an error if none of them is in a zone of the views.
func requested(ctx context.Context, s Source, object claim.Ref) (names Hosts, err error) {
	objects, ok := s.(Objects)
	if !ok {
		return names, NotFound("the webhook does not watch the cluster's objects, so it is unknown which of them request names")
	}
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	all, err := objects.Hosts(ctx, object)
	if err != nil {
		return names, err
	}
	names.Object = object
	for _, host := range all {
		if len(s.Explain(host)) == 0 {
			row := status.Row{Host: host}
			rows := s.RowsOf(host)
			if i := slices.IndexFunc(rows, func(r status.Row) bool { return r.Object == object && r.Host == host }); i >= 0 {
				row = rows[i]
			}
			names.AddOutside(row)
			continue
		}
		names.Hosts = append(names.Hosts, host)
	}
	if len(names.Hosts) == 0 {
		return names, errOutsideZones(s, fmt.Sprintf("%s requests names that are in no zone of the views, %s", object, shortList(all)), all...)
	}
	return names, nil
}

// errOutsideZones returns an error for names that are in no zone, with a list of the zones.
func errOutsideZones(s Source, what string, hosts ...string) error {
	zones := s.Zones()
	if len(zones) == 0 {
		return errors.New("the zones of the views are unknown until external-dns's first synchronization, or no view has found one")
	}
	spelling, suggestion := status.NewZoneSpelling(zones), ""
	for _, host := range hosts {
		suggestion = cmp.Or(suggestion, spelling.Suggest(host))
	}
	return NotFound(what + "; their zones are " + shortList(zones) + suggestion)
}

// explain returns the state of the name in the request's path. It reads the objects that request the name, and queries the DNS servers.
func explain(r *http.Request, s Source) (Explanation, error) {
	host, err := HostOf(r.PathValue("name"))
	e := Explanation{Host: host, At: time.Now().UTC()}
	if err != nil {
		return e, NotFound(err.Error())
	}
	if objects, ok := s.(Objects); ok {
		ctx, cancel := context.WithTimeout(r.Context(), readTimeout)
		defer cancel()
		if err := objects.Refresh(ctx, host); err != nil {
			e.Unread = err.Error()
		}
	}

	if cached, ok := s.(Cached); ok {
		ctx, cancel := context.WithTimeout(r.Context(), rereadTimeout)
		defer cancel()
		if err := cached.Reread(ctx, host); err != nil {
			e.Cached = err.Error()
		}
	}

	health := s.Health()
	e.Standby = health.Standby
	e.Notes = problem.Messages(problem.Where(health.Problems, func(k problem.Kind) bool { return k == problem.ConfigurationRefused }))
	for _, call := range health.Calls {
		if call.Name == "adjust" {
			e.Asked = call.At.UTC()
		}
	}

	e.Views = s.Explain(host)
	for _, b := range health.Backends {
		if !slices.ContainsFunc(e.Views, func(n status.Name) bool { return n.View == b.View }) {
			e.WithoutZone = append(e.WithoutZone, b.View)
		}
	}
	rows := s.RowsOf(host)
	if len(e.Views) == 0 {
		return e, whyInNoView(s, host, health, rows)
	}
	e.Problems = slices.DeleteFunc(rows, func(row status.Row) bool { return !row.IsProblem })

	ctx, cancel := context.WithTimeout(r.Context(), queryTimeout)
	defer cancel()
	s.Ask(ctx, e.Views)
	askNameServers(r, s, e.Views)
	return e, nil
}

// whyInNoView returns the error for a host name that no view can explain.
func whyInNoView(s Source, host string, health view.Health, rows []status.Row) error {
	var objects []string
	for _, row := range rows {
		if row.Host == host {
			objects = append(objects, row.Object.String())
		}
	}
	what := host + " is in no zone of the views"
	if objects != nil {
		what = host + " is requested by " + shortList(objects) + ", but is in no zone of the views"
	}
	switch {
	case health.Standby != "":
		return errors.New(health.Standby)
	case slices.ContainsFunc(s.Zones(), func(zone string) bool { return backend.InZone(host, zone) }):
		return NotFound(what + ", because their domainFilter excludes it")
	}
	return errOutsideZones(s, what, host)
}

// HostOf returns the canonical form of a host name that a user has entered.
func HostOf(typed string) (string, error) {
	host, err := idn.ASCII(strings.TrimSpace(typed))
	if err != nil {
		return typed, err
	}
	name, err := backend.Name(host)
	if err != nil {
		return typed, err
	}
	return name, nil
}

// shortList returns a list of the first ten names.
func shortList(names []string) string {
	const maxListed = 10
	if len(names) > maxListed {
		return fmt.Sprintf("%s and %d more", strings.Join(names[:maxListed], ", "), len(names)-maxListed)
	}
	return strings.Join(names, ", ")
}
