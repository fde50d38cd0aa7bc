package server

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/program"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/claim/watch"
	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/page"
	"github.com/spokedns/spokedns/webhook/view"
)

// PageSource returns what the web pages show, or nil before the first configuration is applied.
func (s *Server) PageSource() page.Source {
	p := s.Current().Provider()
	f := s.Configuration()
	if p == nil || f == nil {
		return nil
	}
	source := pageSource{Provider: p, server: s, file: f, standby: s.leadership.standby()}
	if s.watcher == nil {
		return source
	}
	return objectPageSource{source, s.watcher}
}

// pageSource adds the rules of the configuration and the state of the election to what the provider reports.
type pageSource struct {
	*view.Provider
	server  *Server
	file    *config.File
	standby error // why this replica does not write; nil if it may write
}

// Health implements page.Source.
func (s pageSource) Health() view.Health {
	h := s.Provider.Health()
	if lease := s.server.state.Lease; lease != nil {
		namespace, _ := program.Namespace(os.Getenv("POD_NAMESPACE"), "") // there is no Lease without it
		h.Lease = namespace + "/" + lease.Name
	}
	if s.standby != nil {
		h.Standby = s.standby.Error()
		h.Notes = append([]string{h.Standby}, h.Notes...)
	}
	return h
}

// Explain implements page.Source. It adds the text of the rules.
func (s pageSource) Explain(host string) []view.Name {
	names := s.Provider.Explain(host)
	for i := range names {
		names[i].RuleText = s.file.Rule(names[i].View, names[i].Rule)
	}
	return names
}

// objectPageSource is a pageSource that also finds the names of Kubernetes objects.
type objectPageSource struct {
	pageSource
	watcher *watch.Watcher
}

var _ page.Objects = objectPageSource{}

// Explain implements page.Source. It adds what is wrong with the objects of the name, or the similar names if it has none.
func (s objectPageSource) Explain(host string) []view.Name {
	names := s.pageSource.Explain(host)
	objects, keys := s.watcher.Snapshot(), MetadataKeys(s.file)
	requesters := slices.DeleteFunc(slices.Clone(objects.ByHost(host)), func(c *claim.Claim) bool { return !c.Requests(host) })
	var causes, hints []string // Only a cause can be why external-dns does not request the name.
	for _, c := range requesters {
		if problem := ObjectProblem(s.watcher, c); problem != "" {
			causes = append(causes, c.String()+" requests the name, but "+problem)
		}
		for _, mistake := range keys.Mistakes(c) {
			hints = append(hints, c.String()+": "+mistake)
		}
	}
	isMissing := func(n view.Name) bool { return n.State == view.Unasked || n.State == view.Leaving }
	if len(requesters) == 0 && slices.ContainsFunc(names, isMissing) {
		causes, hints = failedRequests(keys, host, objects), similarNames(host, objects)
	}

	for i := range names {
		if n := &names[i]; n.State == view.Unasked && len(causes) >= max(len(requesters), 1) {
			n.Why, n.Hints = causes[0], slices.Concat(causes[1:], hints, n.Hints)
		} else {
			n.Hints = slices.Concat(causes, hints, n.Hints)
		}
	}
	return names
}

// Refresh implements page.Objects.
func (s objectPageSource) Refresh(ctx context.Context, host string) error {
	var refs []claim.Ref
	for _, c := range s.watcher.Snapshot().ByHost(host) {
		refs = append(refs, c.Ref)
	}
	return s.watcher.Refresh(ctx, refs)
}

// Hosts implements page.Objects.
func (s objectPageSource) Hosts(ctx context.Context, object claim.Ref) ([]string, error) {
	if err := s.watcher.Refresh(ctx, []claim.Ref{object}); err != nil {
		return nil, err
	}
	claims := s.watcher.Snapshot()
	switch c := claims.ByRef(object); {
	case c == nil:
		return nil, errorForUnknownObject(object, claims)
	case len(c.Hosts) > 0:
		return c.Hosts, nil
	case len(c.Unserved) > 0:
		// Every new route begins like this, so the error is temporary, unlike page.NotFound.
		return nil, fmt.Errorf("%s requests names, but no Gateway accepts it: %s", object, s.whyUnserved(object, c.Unserved[0]))
	default:
		why := cmp.Or(whyWithoutName(MetadataKeys(s.file), c), "external-dns finds none in its spec or annotations")
		return nil, page.NotFound(object.String() + " requests no host name: " + why)
	}
}

// errorForUnknownObject explains why claims does not have an object.
func errorForUnknownObject(object claim.Ref, claims claim.Facts) error {
	watched, why := claims.Watched(object.Kind)
	if watched {
		return page.NotFound(fmt.Sprintf("%s does not exist, or requests no host name", object))
	}
	switch why {
	case claim.NotWanted:
		why += ". In the chart, add " + claim.Source(object.Kind) + " to webhook.externalDNS.sources"
	case "": // an unknown kind
		why = "the kind must be one of " + strings.Join(claim.Kinds(), ", ")
	}
	return page.NotFound(fmt.Sprintf("%s: the webhook does not watch objects of this kind: %s", object, why))
}

// whyUnserved returns why no Gateway accepts a host of a route. host is "" if the route only has the host names of its listeners.
func (s objectPageSource) whyUnserved(route claim.Ref, host string) string {
	const generalAdvice = "check its Accepted condition"
	if host == "" {
		return generalAdvice
	}
	return cmp.Or(s.watcher.Attachment(route, host).Rejected, generalAdvice)
}
