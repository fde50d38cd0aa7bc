package ganditest

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strconv"
	"strings"
)

// handler returns the response to a request. mu is locked.
type handler func(r *http.Request) response

// handler returns a handler for the paths of the API.
func (s *Server) handler() http.Handler {
	mux := http.NewServeMux()
	const records = "/v5/livedns/domains/{domain}/records"
	for pattern, route := range map[string]struct {
		operation string // as it is counted
		handle    handler
	}{
		"GET /v5/domain/domains":                       {"GET registrations", s.registrations},
		"GET /v5/livedns/domains":                      {"GET domains", s.listDomains},
		"GET /v5/livedns/domains/{domain}":             {"GET domain", s.inDomain((*domain).get)},
		"GET /v5/livedns/domains/{domain}/nameservers": {"GET nameservers", s.inDomain(nameServers)},
		"GET " + records:                               {"GET records", s.inDomain(s.listRecords)},
		"POST " + records:                              {"POST records", s.inDomain((*domain).create)},
		"GET " + records + "/{name}":                   {"GET name", s.inDomain(s.getName)},
		"PUT " + records + "/{name}":                   {"PUT name", s.inDomain((*domain).putName)},
		"DELETE " + records + "/{name}":                {"DELETE name", s.inDomain((*domain).deleteName)},
		"GET " + records + "/{name}/{type}":            {"GET rrset", s.inDomain((*domain).getRRset)},
		"PUT " + records + "/{name}/{type}":            {"PUT rrset", s.inDomain((*domain).putRRset)},
		"DELETE " + records + "/{name}/{type}":         {"DELETE rrset", s.inDomain((*domain).deleteRRset)},
	} {
		mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) { s.serve(w, r, route.operation, route.handle) })
	}
	mux.HandleFunc("/", func(w http.ResponseWriter, r *http.Request) {
		s.serve(w, r, r.Method+" unknown", func(*http.Request) response { return notFound() })
	})
	return mux
}

// inDomain returns a handler for a resource of a domain. Unknown domains get 404, as octodns-gandi has recorded.
func (s *Server) inDomain(handle func(*domain, *http.Request) response) handler {
	return func(r *http.Request) response {
		d := s.domains.Get(strings.ToLower(r.PathValue("domain")))
		if d == nil {
			return notFound()
		}
		return handle(d, r)
	}
}

// listDomains is GET /v5/livedns/domains. Gandi's API reference says that sharing_id "acts like a filter on returned data".
func (s *Server) listDomains(r *http.Request) response {
	return page(s, r, s.visibleDomains(r, func(d string) any {
		href := origin(r) + "/v5/livedns/domains/" + d
		return map[string]any{"fqdn": d, "domain_href": href, "domain_records_href": href + "/records"}
	}))
}

// registrations is GET /v5/domain/domains, which the provider of external-dns requests.
func (s *Server) registrations(r *http.Request) response {
	return page(s, r, s.visibleDomains(r, func(d string) any {
		return map[string]any{"fqdn": d, "fqdn_unicode": d, "id": d, "href": origin(r) + "/v5/domain/domains/" + d,
			"nameserver": map[string]any{"current": "livedns"}, "status": []string{"clientTransferProhibited"}, "sharing_id": s.options.SharingID}
	}))
}

func (s *Server) visibleDomains(r *http.Request, show func(string) any) (all []any) {
	if id := r.URL.Query().Get("sharing_id"); id != "" && id != s.options.SharingID {
		return nil
	}
	for name := range s.domains.From("") {
		all = append(all, show(name))
	}
	return all
}

func (s *Server) listRecords(d *domain, r *http.Request) response { return page(s, r, d.all()) }

// page returns a part of a list, with the headers Total-Count and Link (to the next and the last page, absent on the last one).
func page[V any](s *Server, r *http.Request, all []V) response {
	query := r.URL.Query()
	number, size := 1, s.options.PerPage
	for name, into := range map[string]*int{"page": &number, "per_page": &size} {
		if v := query.Get(name); v != "" {
			n, err := strconv.Atoi(v)
			if err != nil || n < 1 {
				return invalidIn("querystring", name, strconv.Quote(v)+" is not a positive number")
			}
			*into = n
		}
	}

	size = min(size, s.options.MaxPerPage)
	last := max(1, (len(all)+size-1)/size) // rounded up
	start := min(len(all), (number-1)*size)
	end := min(len(all), number*size)
	resp := reply(http.StatusOK, append([]V{}, all[start:end]...)) // never nil, which is null in JSON
	resp.header.Set("Total-Count", strconv.Itoa(len(all)))
	if number < last {
		link := func(n int, rel string) string {
			query.Set("page", strconv.Itoa(n))
			return fmt.Sprintf("<%s%s?%s>; rel=%q", origin(r), r.URL.EscapedPath(), query.Encode(), rel)
		}
		resp.header.Set("Link", link(number+1, "next")+", "+link(last, "last"))
	}
	return resp
}

// origin returns the scheme and host of the request.
func origin(r *http.Request) string {
	if r.TLS != nil {
		return "https://" + r.Host
	}
	return "http://" + r.Host
}

// decode reads a JSON body.
func decode(r *http.Request, into any) *response {
	if err := json.NewDecoder(r.Body).Decode(into); err != nil {
		return new(failure(http.StatusBadRequest, "HTTPBadRequest", "Bad Request", "The body is not valid JSON: "+err.Error()))
	}
	return nil
}
