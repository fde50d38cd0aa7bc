package main

import (
	"bytes"
	"fmt"
	"net/http"
	"net/netip"
	"slices"
	"time"

	"github.com/spokedns/spokedns/internal/look"
	"github.com/spokedns/spokedns/internal/program"
	"github.com/spokedns/spokedns/ipcontroller/detect"
	"github.com/spokedns/spokedns/ipcontroller/page"
	"github.com/spokedns/spokedns/ipcontroller/wanip"
)

func (p *controller) page(w http.ResponseWriter, _ *http.Request) {
	look.Serve(w, http.StatusOK, func(b *bytes.Buffer) error { return page.Render(b, p.view(time.Now())) })
}

// view returns the content of the web page.
func (p *controller) view(now time.Time) page.View {
	s := p.reader.Snapshot(now)
	v := page.View{
		Now: now, ConfigMap: p.settings.Namespace + "/" + p.settings.ConfigMap, Problem: s.Problem, Version: program.Version(version),
		Leading: p.leading(), Holder: s.State.Holder, Node: s.State.Node, Epoch: s.State.Epoch,
		Records: p.records.known(), URLs: p.urls(),
	}
	if v.Leading {
		v.Notes = p.history.notes()
	} else if s.State.BehindCGNAT {
		v.Notes = []string{"The router's address is not the one the Internet sees: " + p.settings.subject() + " is behind another NAT."}
	}
	for _, family := range wanip.Families() {
		if why := s.State.Of(family).Down; why != "" {
			v.Notes = append(v.Notes, p.settings.outage(family, why))
		}
		isDetectedHere := v.Leading && p.detects(family)
		if s.State.Of(family).Managed() || s.Of(family).Kind == wanip.Known || isDetectedHere {
			v.Families = append(v.Families, p.family(family, s, now))
		}
	}
	return v
}

// detects reports whether this replica is configured to detect addresses of a family.
func (p *controller) detects(family wanip.Family) bool {
	return slices.ContainsFunc(p.detectors, func(d *detect.Detector) bool { return d.Family() == family })
}

// family returns what the page shows of one address family.
func (p *controller) family(family wanip.Family, s wanip.Snapshot, now time.Time) page.Family {
	reading := s.Of(family)      // whether there is an address that may be published
	stored := s.State.Of(family) // as in the ConfigMap, even if it is stale
	isValid := reading.Kind == wanip.Known
	out := page.Family{
		Name:      fmt.Sprintf("IPv%d", family),
		Believed:  isValid,
		Why:       reading.Why,
		Status:    string(stored.Status),
		Confirmed: stored.DetectedAt,
		Changed:   stored.ChangedAt,
		Agree:     stored.Votes.Agree,
		Asked:     stored.Votes.Asked,
		Spans:     spans(s.State, family, now),
		Sources:   p.sources(family, stored, now),
	}
	switch {
	case isValid:
		out.Addr = reading.Addr.String()
		out.Confirmed = reading.At
		out.Until = reading.At.Add(wanip.StaleAfter)
	case stored.Addr.IsValid():
		out.Addr = stored.Addr.String()
	}
	return out
}

// spans returns the addresses of the last day, and when each was published.
func spans(s wanip.State, family wanip.Family, now time.Time) (out []page.Span) {
	for _, c := range s.History {
		if c.Family != family {
			continue
		}
		if n := len(out); n > 0 {
			out[n-1].To = c.At // a change ends the previous span
		}
		out = append(out, page.Span{Addr: c.Addr.String(), From: c.At, To: now})
	}
	for len(out) > 0 && now.Sub(out[0].To) > page.Day {
		out = out[1:]
	}
	return out
}

// sources returns the latest result of each source: on the leader from its own lookups, on other replicas from the leader's last round.
func (p *controller) sources(family wanip.Family, stored wanip.Finding, now time.Time) (out []page.Source) {
	if !p.leading() {
		return p.leadersSources(family, stored, now)
	}
	for _, d := range p.detectors {
		if d.Family() != family {
			continue
		}
		for _, s := range d.States() {
			source := sourceOf(s, stored.Addr)
			source.Cells = p.history.day(family, s.Source.Name, now)
			out = append(out, source)
		}
	}
	return out
}

// sourceOf describes this replica's last lookup at a source.
func sourceOf(s detect.State, published netip.Addr) page.Source {
	source := page.Source{Name: s.Source.Name, Operator: s.Source.Operator, At: s.Last.At, Resting: s.Suspended}
	switch {
	case s.Last.At.IsZero():
		source.Says = "not asked yet"
	case s.Last.Err != nil:
		source.Says = s.Last.Err.Error()
		source.Mark = page.Bad
	default:
		source.Says = s.Last.Addr.String()
		source.Mark = markOf(s.Last.Addr, published)
		source.RTT = s.Last.RTT
	}
	return source
}

// leadersSources returns the results of the leader's last round.
func (p *controller) leadersSources(family wanip.Family, stored wanip.Finding, now time.Time) (out []page.Source) {
	for _, s := range stored.Votes.Sources {
		source := page.Source{
			Name: s.Name, Operator: s.Operator, Says: s.Error, Mark: markOf(s.Addr, stored.Addr), RTT: s.RTT, At: stored.VerifiedAt,
			Cells: p.history.day(family, s.Name, now),
		}
		if s.Addr.IsValid() {
			source.Says = s.Addr.String()
		}
		out = append(out, source)
	}
	return out
}
