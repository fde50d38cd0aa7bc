package azurednstest

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spokedns/spokedns/webhook/backend/apicall/apicalltest"
)

// call is a request to Azure Resource Manager. The parts of its path are in lower case, except for the type.
type call struct {
	*http.Request
	operation         string // as in the REST reference: "RecordSets_CreateOrUpdate"
	kind              Kind
	subscription      string
	group, zone       string // "" for lists of zones
	typ, relativeName string // of a record set
}

// handler returns a handler for the paths of the two APIs and of the token endpoints.
func (s *Server) handler() http.Handler {
	mux := http.NewServeMux()
	s.handleTokens(mux)
	for kind, names := range map[Kind]struct{ zones, client, listOperation string }{
		Public:  {"dnszones", "Zones", "RecordSets_ListAllByDNSZone"},
		Private: {"privatednszones", "PrivateZones", "RecordSets_List"},
	} {
		zones := "/providers/microsoft.network/" + names.zones
		subscription := "/subscriptions/{subscription}"
		group := subscription + "/resourcegroups/{group}"
		for pattern, operation := range map[string]string{
			"GET " + subscription + zones:                       names.client + "_List",
			"GET " + group + zones:                              names.client + "_ListByResourceGroup",
			"GET " + group + zones + "/{zone}":                  names.client + "_Get",
			"GET " + group + zones + "/{zone}/all":              names.listOperation,
			"GET " + group + zones + "/{zone}/{type}/{name}":    "RecordSets_Get",
			"PUT " + group + zones + "/{zone}/{type}/{name}":    "RecordSets_CreateOrUpdate",
			"DELETE " + group + zones + "/{zone}/{type}/{name}": "RecordSets_Delete",
		} {
			mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
				s.serve(w, call{
					Request: r, operation: operation, kind: kind,
					subscription: r.PathValue("subscription"), group: r.PathValue("group"), zone: r.PathValue("zone"),
					typ: strings.ToUpper(r.PathValue("type")), relativeName: r.PathValue("name"),
				})
			})
		}
	}
	mux.HandleFunc("/", func(w http.ResponseWriter, r *http.Request) {
		writeError(w, &refusal{status: http.StatusNotFound, code: "InvalidResourceType",
			message: "The resource type could not be found in the namespace 'Microsoft.Network' for api version '" +
				r.URL.Query().Get("api-version") + "'."})
	})
	return mux
}

// ServeHTTP implements http.Handler. Paths are not case-sensitive, as everywhere in Azure Resource Manager.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	r = r.Clone(r.Context())
	r.URL.Path = strings.ToLower(r.URL.Path)
	r.URL.RawPath = strings.ToLower(r.URL.RawPath)
	s.http.ServeHTTP(w, r)
}

func (s *Server) serve(w http.ResponseWriter, c call) {
	fault := s.receive(c.Context(), c.operation, c.typ+"/"+c.relativeName)
	err := fault.refusal
	if err == nil {
		err = s.admit(c, w.Header())
	}
	if err != nil {
		writeError(w, err)
		return
	}
	s.mu.Lock()
	status, content, err := s.execute(c)
	s.mu.Unlock()
	switch {
	case fault.loseReply:
		panic(http.ErrAbortHandler) // closes the connection
	case err != nil:
		writeError(w, err)
	case content == nil:
		w.WriteHeader(status)
	default:
		apicalltest.WriteJSON(w, status, content)
	}
}

// scope returns the resource for which a permission is necessary, in lower case.
func (c call) scope() string {
	scope := "/subscriptions/" + c.subscription
	if c.group != "" {
		scope += "/resourcegroups/" + c.group
	}
	scope += "/providers/" + strings.ToLower(c.kind.provider())
	if c.zone != "" {
		scope += "/" + c.zone
	}
	return scope
}

// admit checks what Resource Manager checks before a DNS service gets a request.
func (s *Server) admit(c call, header http.Header) error {
	if refused := s.checkToken(c.Request); refused != nil {
		return refused
	}
	versions := []string{"2018-05-01"}
	if c.kind == Private {
		versions = []string{"2018-09-01", "2020-06-01", "2024-06-01"}
	}
	if v := c.URL.Query().Get("api-version"); !slices.Contains(versions, v) {
		return &refusal{status: http.StatusBadRequest, code: "InvalidApiVersionParameter", message: "The api-version '" + v + "' is invalid."}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, scope := range s.denied {
		if strings.HasPrefix(c.scope()+"/", scope+"/") {
			return &refusal{status: http.StatusForbidden, code: "AuthorizationFailed", message: "The client '" + ClientID +
				"' does not have authorization to perform action '" + c.operation + "' over scope '" + c.scope() +
				"' or the scope is invalid. If access was recently granted, please refresh your credentials."}
		}
	}
	return s.limit(c, header)
}

// writeError writes an error in the form of the service that returns it.
func writeError(w http.ResponseWriter, err error) {
	r := &refusal{}
	if !errors.As(err, &r) {
		r = &refusal{status: http.StatusInternalServerError, code: "InternalServerError", message: err.Error()}
	}
	if r.retryAfter > 0 {
		w.Header().Set("Retry-After", strconv.Itoa(int(r.retryAfter/time.Second)))
	}
	body := map[string]any{"code": r.code, "message": r.message}
	switch {
	case r.page != "":
		w.Header().Set("Content-Type", "text/html; charset=utf-8")
		w.WriteHeader(r.status)
		_, _ = io.WriteString(w, r.page)
	case r.bare: // from a DNS service
		apicalltest.WriteJSON(w, r.status, body)
	default: // from Resource Manager
		apicalltest.WriteJSON(w, r.status, map[string]any{"error": body})
	}
}

// execute carries out a request and returns the status and the content of the response. mu is locked.
func (s *Server) execute(c call) (status int, content any, err error) {
	if c.zone == "" {
		content, err = s.listZones(c)
		return http.StatusOK, content, err
	}
	z := s.zones.Get(c.scope())
	if z == nil {
		return 0, nil, zoneNotFound(c)
	}
	switch c.operation {
	case "RecordSets_CreateOrUpdate":
		return s.put(z, c)
	case "RecordSets_Delete":
		status, err = remove(z, c)
		return status, nil, err
	case "RecordSets_Get":
		return get(z, c)
	case "Zones_Get", "PrivateZones_Get":
		return http.StatusOK, z.json(), nil
	default: // the list of record sets
		content, err = list(s, c, z.sets, func(set *recordSet) json.RawMessage { return set.json })
		return http.StatusOK, content, err
	}
}

// zoneNotFound returns the error for a missing zone. For a record set, the zone is the parent resource ("Common deployment errors").
func zoneNotFound(c call) error {
	if c.relativeName == "" {
		message := fmt.Sprintf("The Resource '%s/%s' under resource group '%s' was not found.", c.kind.provider(), c.zone, c.group)
		return &refusal{status: http.StatusNotFound, code: "ResourceNotFound", message: message}
	}
	message := fmt.Sprintf("Failed to perform '%s' on resource(s) of type '%s/%s', because the parent resource '%s' could not be found.",
		c.operation, c.kind.provider(), c.typ, c.scope())
	return &refusal{status: http.StatusNotFound, code: "ParentResourceNotFound", message: message}
}

// get reads a record set.
func get(z *zone, c call) (status int, content any, err error) {
	set := z.get(c.relativeName, c.typ)
	if set == nil {
		return 0, nil, refused(http.StatusNotFound, "NotFound",
			"The resource record '%s' does not exist in resource group '%s' of subscription '%s'.", c.relativeName, c.group, c.subscription)
	}
	return http.StatusOK, set.json, nil
}

// put creates or replaces a record set.
func (s *Server) put(z *zone, c call) (status int, content any, err error) {
	var body struct{ Properties json.RawMessage }
	if err := json.NewDecoder(c.Body).Decode(&body); err != nil || body.Properties == nil {
		return 0, nil, badRequest("The request content was invalid and could not be deserialized: %v", err)
	}
	set, err := parseRecordSet(c.relativeName, c.typ, body.Properties)
	if err != nil {
		return 0, nil, badRequest("The request content was invalid and could not be deserialized: %v", err)
	}
	delete(set.properties, "isAutoRegistered") // read-only, like fqdn
	delete(set.properties, "fqdn")

	existing := z.get(c.relativeName, c.typ)
	if err := refusePrecondition(existing, c); err != nil {
		return 0, nil, err
	}
	if existing != nil && existing.isApexSOAOrNS() {
		return 0, nil, badRequest("The record set of type '%s' at the zone apex is not changed by this fake.", c.typ)
	}
	if err := s.refuse(z, set); err != nil {
		return 0, nil, err
	}

	z.add(set, s.newETag())
	if existing == nil {
		return http.StatusCreated, set.json, nil
	}
	return http.StatusOK, set.json, nil
}

// remove deletes a record set.
func remove(z *zone, c call) (status int, err error) {
	existing := z.get(c.relativeName, c.typ)
	switch {
	case existing == nil:
		return http.StatusNoContent, nil // "If you specify a record set that doesn't exist" (RecordSets_Delete)
	case existing.isApexSOAOrNS(): // RecordSets_Delete; dns-zones-records, "NS records"
		return 0, badRequest("The record set of type '%s' at the zone apex cannot be deleted.", c.typ)
	}
	if err := refusePrecondition(existing, c); err != nil {
		return 0, err
	}
	z.sets.Delete(apicalltest.Key(c.relativeName, c.typ))
	return http.StatusOK, nil
}

// listZones returns a page of the zones of a kind in a subscription or resource group.
func (s *Server) listZones(c call) (any, error) {
	found := apicalltest.NewSorted[*zone]()
	known := false // a subscription and a resource group exist if they contain any zone
	for id, z := range s.zones.From("") {
		isInGroup := c.group == "" || strings.EqualFold(z.group, c.group)
		if strings.EqualFold(z.subscription, c.subscription) && isInGroup {
			known = true
			if z.kind == c.kind {
				found.Put(id, z)
			}
		}
	}
	switch {
	case !known && c.group == "":
		return nil, &refusal{status: http.StatusNotFound, code: "SubscriptionNotFound",
			message: "The subscription '" + c.subscription + "' could not be found."}
	case !known:
		return nil, &refusal{status: http.StatusNotFound, code: "ResourceGroupNotFound",
			message: "Resource group '" + c.group + "' could not be found."}
	}
	return list(s, c, found, (*zone).json)
}

// list returns a page. It has 100 elements, or as many as $top requests: "a number between '1' and '1000'" (MicrosoftDocs/feedback#1111).
func list[V any](s *Server, c call, all apicalltest.Sorted[V], entry func(V) json.RawMessage) (any, error) {
	query := c.URL.Query()
	n := 100
	if top := query.Get("$top"); top != "" {
		var err error
		n, err = strconv.Atoi(top)
		if err != nil || n < 1 || n > s.options.LargestPage {
			return nil, badRequest("Invalid $top value: '%s'. It must be a number between '1' and '%d'.", top, s.options.LargestPage)
		}
	}
	if s.options.PageSize > 0 {
		n = min(n, s.options.PageSize)
	}

	page, next := apicalltest.Page(all.From(query.Get("$skiptoken")), n)
	values := make([]json.RawMessage, len(page))
	for i, v := range page {
		values[i] = entry(v)
	}
	content := map[string]any{"value": values}
	if next != "" {
		query.Set("$skiptoken", next)
		content["nextLink"] = "https://" + c.Host + c.URL.EscapedPath() + "?" + query.Encode()
	}
	return content, nil
}
