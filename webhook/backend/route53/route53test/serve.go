package route53test

import (
	"encoding/xml"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"
)

// request is a request in progress.
type request struct {
	operation string
	zone      string // ID of the hosted zone in the path
	id        string // another ID in the path
	http      *http.Request
	body      []byte
}

// stsOperation stands for the operations of STS, which all have the same path.
const stsOperation = ""

// routes returns a handler for the paths of the service model and of STS.
func (s *Server) routes() http.Handler {
	mux := http.NewServeMux()
	for pattern, operation := range map[string]string{
		"GET /2013-04-01/hostedzone":               "ListHostedZones",
		"GET /2013-04-01/hostedzonesbyname":        "ListHostedZonesByName",
		"GET /2013-04-01/hostedzonesbyvpc":         "ListHostedZonesByVPC",
		"GET /2013-04-01/hostedzone/{zone}":        "GetHostedZone",
		"GET /2013-04-01/hostedzone/{zone}/rrset":  "ListResourceRecordSets",
		"POST /2013-04-01/hostedzone/{zone}/rrset": "ChangeResourceRecordSets",
		"GET /2013-04-01/change/{id}":              "GetChange",
		"GET /2013-04-01/tags/hostedzone/{zone}":   "ListTagsForResource",
		"POST /2013-04-01/tags/hostedzone":         "ListTagsForResources",
		"/":                                        "unknown",
		"/{$}":                                     stsOperation,
	} {
		mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) { s.serve(w, r, operation) })
	}
	return mux
}

// ServeHTTP implements http.Handler.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) { s.handler.ServeHTTP(w, r) }

// serve responds to a request. The operation of STS is in the body.
func (s *Server) serve(w http.ResponseWriter, r *http.Request, operation string) {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return // the client has disconnected
	}
	isSTS := operation == stsOperation // STS is another service, with its own limit
	if isSTS {
		r.Form, _ = url.ParseQuery(string(body))
		operation = r.Form.Get("Action")
	}
	q := request{operation: operation, zone: r.PathValue("zone"), id: r.PathValue("id"), http: r, body: body}
	fault := s.Meet(q.operation, "") // counts the request, and returns the injected fault or the zero value
	isThrottled := !isSTS && s.isLimitExceeded()

	isZoneBusy := false
	if fault.Delay > 0 {
		isZoneBusy = s.delay(q, fault.Delay)
	}

	var out any
	var failure *refusal
	switch {
	case isZoneBusy:
		failure = refused(http.StatusBadRequest, "PriorRequestNotComplete",
			"The request was rejected because Route 53 was still processing a prior request.")
	case isThrottled:
		failure = refused(http.StatusBadRequest, "Throttling", "Rate exceeded")
	default:
		out, failure = s.executeWithFault(q, fault)
	}
	respond(w, operation, out, failure)
}

// executeWithFault executes a request unless the fault prevents it. The fault can also replace the response.
func (s *Server) executeWithFault(q request, fault Fault) (out any, failure *refusal) {
	fails := fault.Cut || fault.Status != 0
	takesEffectAnyway := fault.Done
	if !fails || takesEffectAnyway {
		out, failure = s.execute(q)
	}
	if fault.Cut {
		panic(http.ErrAbortHandler) // closes the connection
	}
	if fault.Status != 0 {
		failure = refused(fault.Status, fault.Code, "injected")
	}
	return out, failure
}

// delay delays a request. A change makes its zone busy for that time. If the zone was busy already, delay returns at once
// (ChangeResourceRecordSets, PriorRequestNotComplete).
func (s *Server) delay(q request, d time.Duration) (wasZoneBusy bool) {
	if q.operation == "ChangeResourceRecordSets" {
		release, ok := s.occupyZone(q.zone)
		if !ok {
			return true
		}
		defer release()
	}
	time.Sleep(d)
	return false
}

// occupyZone makes a zone busy until release is called. It fails if the zone is busy already.
func (s *Server) occupyZone(id string) (release func(), ok bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	z := s.zones.Get(id)
	if z == nil {
		return func() {}, true // execute reports the missing zone
	}
	if z.busy {
		return nil, false
	}
	z.busy = true
	return func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		z.busy = false
	}, true
}

// execute authorizes and executes a request.
func (s *Server) execute(q request) (any, *refusal) {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch q.operation {
	case "GetCallerIdentity":
		return s.callerIdentity(q)
	case "AssumeRole":
		return s.assumeRole(q)
	case "AssumeRoleWithWebIdentity":
		return s.assumeRoleWithWebIdentity(q)
	}

	caller, failure := s.caller(q, "route53")
	if failure != nil {
		return nil, failure
	}
	if s.denied[q.operation] { // Developer Guide, Overview of managing access permissions
		return nil, refused(http.StatusForbidden, "AccessDenied",
			fmt.Sprintf("User: %s is not authorized to perform: route53:%s because no identity-based policy allows the route53:%s action", caller,
				q.operation, q.operation))
	}
	var z *zone
	if q.zone != "" {
		z = s.zones.Get(q.zone)
		if z == nil { // NoSuchHostedZone of each operation
			return nil, refused(http.StatusNotFound, "NoSuchHostedZone", "No hosted zone found with ID: "+q.zone)
		}
	}
	return s.dispatch(q, z)
}

// dispatch executes an authorized request to Route 53. z is nil if the path has no zone. mu is locked.
func (s *Server) dispatch(q request, z *zone) (any, *refusal) {
	query := q.http.URL.Query()
	switch q.operation {
	case "ListHostedZones":
		return s.listZones(query)
	case "ListHostedZonesByName":
		return s.listZonesByName(query)
	case "ListHostedZonesByVPC":
		return s.listZonesByVPC(query)
	case "GetHostedZone":
		return s.getZone(z), nil
	case "ListResourceRecordSets":
		return s.listRecords(z, query)
	case "ChangeResourceRecordSets":
		var c changeRequest
		if err := xml.Unmarshal(q.body, &c); err != nil { // Common Errors, MalformedInput
			return nil, refused(http.StatusBadRequest, "MalformedInput", err.Error())
		}
		info, failure := s.change(z, c)
		return struct {
			ChangeInfo changeInfo
		}{ChangeInfo: info}, failure
	case "GetChange":
		if _, ok := s.changes[q.id]; !ok {
			return nil, refused(http.StatusNotFound, "NoSuchChange", "Could not find resource with ID: "+q.id)
		}
		return struct {
			ChangeInfo changeInfo
		}{ChangeInfo: s.info(q.id)}, nil
	case "ListTagsForResource":
		return struct {
			ResourceTagSet tagSetXML
		}{ResourceTagSet: z.tags()}, nil
	case "ListTagsForResources":
		return s.listTags(q.body)
	}
	return nil, refused(http.StatusNotFound, "UnknownOperationException", q.http.Method+" "+q.http.URL.Path)
}

// respond writes the response of an operation, or an error.
func respond(w http.ResponseWriter, operation string, out any, failure *refusal) {
	const id = "01234567-89ab-cdef-0123-456789abcdef"
	status := http.StatusOK
	name := xml.Name{Space: namespace, Local: operation + "Response"}
	if failure == nil {
		if strings.HasPrefix(operation, "AssumeRole") || operation == "GetCallerIdentity" {
			name.Space = "https://sts.amazonaws.com/doc/2011-06-15/"
		}
	} else {
		kind := "Sender"
		if failure.status >= http.StatusInternalServerError {
			kind = "Receiver"
		}
		status = failure.status
		name.Local = "ErrorResponse"
		out = struct {
			Type    string `xml:"Error>Type"`
			Code    string `xml:"Error>Code"`
			Message string `xml:"Error>Message"`
			ID      string `xml:"RequestId"`
		}{kind, failure.code, failure.message, id}
	}

	w.Header().Set("Content-Type", "text/xml")
	w.Header().Set("X-Amzn-Requestid", id)
	w.WriteHeader(status)
	_, _ = io.WriteString(w, xml.Header)
	_ = xml.NewEncoder(w).EncodeElement(out, xml.StartElement{Name: name})
}
