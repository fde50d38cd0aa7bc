package server

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"

	"github.com/spokedns/spokedns/internal/program"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/claim/watch"
	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/page"
	"github.com/spokedns/spokedns/webhook/status"
	"github.com/spokedns/spokedns/webhook/status/finding"
	"github.com/spokedns/spokedns/webhook/view"
)

// PageSource returns what the web pages show, or nil before the first configuration is applied.
func (s *Server) PageSource() page.Source {
	judge := s.Judge()
	f := s.Configuration()
	if judge == nil || f == nil {
		return nil
	}
	source := pageSource{Judge: judge, server: s, file: f, standby: s.leadership.standby()}
	if s.watcher == nil {
		return source
	}
	return objectPageSource{source, s.watcher}
}

// pageSource adds the rules of the configuration and the state of the election to what the judge reports.
type pageSource struct {
	*status.Judge
	server  *Server
	file    *config.File
	standby error // why this replica does not write; nil if it may write
}

// Health implements page.Source.
func (s pageSource) Health() view.Health {
	h := s.HealthWith(s.server.Problems())
	h.Delayed = s.server.targets.Delayed()
	if id := s.file.ExternalDNS.TXTOwnerID; id != "default" {
		h.Cluster = id
	}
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
func (s pageSource) Explain(host string) []status.Name {
	names := s.Explainer(s.Examiner(nil))(host)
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

// Explain implements page.Source. It adds the similar names if no object is meant to request the name.
func (s objectPageSource) Explain(host string) []status.Name {
	names, objects := s.pageSource.Explain(host), s.watcher.Snapshot()
	if slices.ContainsFunc(objects.ByHost(host), func(c *claim.Claim) bool { return c.Requests(host) }) {
		return names
	}
	similar := sync.OnceValue(func() []string { return similarNames(host, objects) })
	for i := range names {
		if n := &names[i]; (n.State == status.Unasked || n.State == status.Leaving) && !n.HasKnownCause() {
			n.Hints = slices.Concat(similar(), n.Hints)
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
	c := claims.ByRef(object)
	if c == nil {
		return nil, errorForUnknownObject(object, claims)
	}
	if slices.ContainsFunc(c.Hosts, func(host string) bool { return s.Judge.Explain(host) != nil }) {
		return c.Hosts, nil
	}

	first := slices.Concat(c.Hosts, c.Unserved, []string{finding.NoHost})[0]
	switch why := s.Examiner(nil).Why(c, first, finding.Unreported); {
	case len(c.Hosts) > 0 && why.Kind != finding.Mistake:
		return c.Hosts, nil
	case len(c.Unserved) > 0 && (first != finding.NoHost || why.Reason != ""):
		// Every new route begins like this, so the error is temporary, unlike page.NotFound.
		reason := cmp.Or(why.Reason, "no Gateway accepts it: check its Accepted condition")
		return nil, fmt.Errorf("%s requests names, but %s", object, reason)
	default:
		reason := cmp.Or(why.Reason, "external-dns finds none in its spec or annotations")
		return nil, page.NotFound(object.String() + " requests no host name: " + reason)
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
