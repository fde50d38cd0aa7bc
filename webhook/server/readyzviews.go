package server

import (
	"context"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/spokedns/spokedns/webhook/view/problem"
)

// viewsHeader is a header of the response of /readyz. It has the state of each view, and of each failing zone, as a URL's query.
const viewsHeader = "Spokedns-Views"

// viewState says whether a replica can publish names in a view.
type viewState string

const (
	viewUnknown viewState = "" // the replica does not respond, or does not have the view
	viewWorks   viewState = "works"
	viewFails   viewState = "fails"
)

// zoneKey returns the key of a zone in viewsHeader.
func zoneKey(view, zone string) string { return view + "/" + zone }

// readable reports which views can be read, and which zones cannot. A view continues without a zone that its service refuses.
func (s *Server) readable() map[string]bool {
	p := s.Current().Provider()
	if p == nil {
		return nil
	}
	readable := p.Readable()
	for _, found := range p.Problems() {
		if found.Operation == problem.List {
			readable[zoneKey(found.View, found.Zone)] = false
		}
	}
	return readable
}

// encodeViews returns the value of viewsHeader. No view works before external-dns has synchronized.
func encodeViews(readable map[string]bool, synchronized bool) string {
	states := url.Values{}
	for name, isReadable := range readable {
		state := viewFails
		if isReadable && synchronized {
			state = viewWorks
		}
		states.Set(name, string(state))
	}
	return states.Encode()
}

// viewsOfLeader requests the state of the leader's views. address is the one in the Lease. After an error, all states are unknown.
func viewsOfLeader(ctx context.Context, address string) map[string]viewState {
	host, _, _ := strings.Cut(address, "/")
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+host+"/readyz", http.NoBody)
	if err != nil {
		return nil
	}
	direct := http.Client{Transport: &http.Transport{DisableKeepAlives: true}, Timeout: 5 * time.Second}
	response, err := direct.Do(request)
	if err != nil {
		return nil
	}
	defer response.Body.Close()
	values, err := url.ParseQuery(response.Header.Get(viewsHeader))
	if err != nil {
		return nil
	}
	states := map[string]viewState{}
	for name := range values {
		states[name] = viewState(values.Get(name))
	}
	return states
}
