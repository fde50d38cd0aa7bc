package page

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spokedns/spokedns/internal/idn"
	"github.com/spokedns/spokedns/internal/look"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/status"
	"github.com/spokedns/spokedns/webhook/view"
)

const (
	readTimeout   = 2 * time.Second // for reading a name's objects from the API server
	queryTimeout  = 2 * time.Second // for querying the DNS servers for a name
	rereadTimeout = 4 * time.Second // for reading its records, within the rate limit of a DNS service
	maxNames      = 1000            // on a page
)

// Handler serves the names of a source, which is nil while no configuration is active:
//
//	/                  all names, divided into pages
//	/names             the same as JSON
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
		q, err := query(r.URL.Query())
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		all := All{Now: time.Now(), Version: version, Names: Names{s.Health(), s.Names(q)}, Query: q, Zones: s.Zones()}
		look.Serve(w, http.StatusOK, func(b *bytes.Buffer) error { return all.Render(b) })
	})
	serve("/names", func(w http.ResponseWriter, r *http.Request, s Source) {
		q, err := query(r.URL.Query())
		if err != nil {
			sendJSON(w, http.StatusBadRequest, Problem{err.Error()})
			return
		}
		sendJSON(w, http.StatusOK, Names{s.Health(), s.Names(q)})
	})
	serve("/name/{name...}", func(w http.ResponseWriter, r *http.Request, s Source) {
		status := http.StatusOK
		one := One{Now: time.Now(), Version: version, Cluster: s.Health().Cluster}
		var err error
		if one.Explanation, err = explain(r, s); err != nil {
			status = statusOf(err)
			one.Problem = err.Error()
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
		_ = s.WriteZones(w) // fails only if the client has disconnected
	})
	return mux
}

// sendJSON sends v as JSON.
func sendJSON(w http.ResponseWriter, status int, v any) {
	h := w.Header()
	h.Set("Content-Type", "application/json")
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Cache-Control", "no-store")
	w.WriteHeader(status)
	e := json.NewEncoder(w)
	e.SetIndent("", "  ")
	_ = e.Encode(v) // fails only if the client has disconnected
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
			names.Outside = append(names.Outside, host)
			continue
		}
		names.Hosts = append(names.Hosts, host)
	}
	if len(names.Hosts) == 0 {
		return names, errOutsideZones(s, fmt.Sprintf("%s requests names that are in no zone of the views, %s", object, shortList(all)))
	}
	return names, nil
}

// errOutsideZones returns an error for names that are in no zone, with a list of the zones.
func errOutsideZones(s Source, what string) error {
	if zones := s.Zones(); len(zones) > 0 {
		return NotFound(what + "; their zones are " + shortList(zones))
	}
	return errors.New("the zones of the views are unknown until external-dns's first synchronization, or no view has found one")
}

// explain returns the state of the name in the request's path. It reads the objects that request the name, and queries the DNS servers.
func explain(r *http.Request, s Source) (Explanation, error) {
	host, err := hostOf(r.PathValue("name"))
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
	if len(e.Views) == 0 {
		return e, whyInNoView(s, host, health)
	}

	ctx, cancel := context.WithTimeout(r.Context(), queryTimeout)
	defer cancel()
	s.Ask(ctx, e.Views)
	askNameServers(r, s, e.Views)
	return e, nil
}

// whyInNoView returns the error for a host name that no view can explain.
func whyInNoView(s Source, host string, health view.Health) error {
	switch {
	case health.Standby != "":
		return errors.New(health.Standby)
	case slices.ContainsFunc(s.Zones(), func(zone string) bool { return backend.InZone(host, zone) }):
		return NotFound(host + " is in no zone of the views, because their domainFilter excludes it")
	default:
		return errOutsideZones(s, host+" is in no zone of the views")
	}
}

// hostOf returns the canonical form of a host name that a user has entered.
func hostOf(typed string) (string, error) {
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

// query parses the filters in a URL. Unknown parameters are errors, because without a filter the result would contain all names.
func query(given url.Values) (q status.Query, err error) {
	for key := range given {
		value := strings.TrimSpace(given.Get(key))
		switch key {
		case "q":
			if q.Text, err = idn.ASCII(value); err != nil {
				return q, err
			}
			q.Text = strings.ToLower(q.Text)
		case "view":
			q.View = value
		case "zone":
			if value == "" {
				continue
			}
			if q.Zone, err = hostOf(value); err != nil {
				return q, fmt.Errorf("zone: %w", err)
			}
		case "namespace":
			q.Namespace = value
		case "owner":
			q.Owner = value
		case "after":
			q.After = value
		case "state":
			q.State = status.State(value)
			if value != "" && !slices.Contains(status.States(), q.State) {
				return q, fmt.Errorf("state: %q: must be one of %q", value, status.States())
			}
		case "situation":
			q.Situation = status.Situation(value)
			if value != "" && !slices.Contains(status.Situations(), q.Situation) {
				return q, fmt.Errorf("situation: %q: must be one of %q", value, status.Situations())
			}
		case "limit":
			q.Limit, err = strconv.Atoi(value)
			if err != nil || q.Limit < 1 || q.Limit > maxNames {
				return q, fmt.Errorf("limit: %q: must be a number from 1 to %d", value, maxNames)
			}
		default:
			return q, fmt.Errorf("%q: must be q, view, zone, state, situation, namespace, owner, after or limit", key)
		}
	}
	return q, nil
}
