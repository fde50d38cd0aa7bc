package retention

import (
	"testing"

	"github.com/spokedns/spokedns/webhook/claim"
)

func TestTheAuthorDecidesWhetherARecordIsReplaced(t *testing.T) {
	for name, c := range map[string]struct {
		author Author
		object Object
		want   Cause
	}{
		"ours":                          {ThisCluster, other(Reported, Wanted), Replaced},
		"restored for our object":       {BackupOrOther, own(Reported, Wanted), Replaced},
		"written for an unknown object": {BackupOrOther, other(Reported, Wanted), OtherPublisher},
		"written again after a removal": {RunningOther, own(Reported, Wanted), OtherPublisher},
	} {
		if got := Decide(&Record{Author: c.author, Replacement: ReplacementRequested}, []Object{c.object}); got.Cause != c.want {
			t.Errorf("%s: got %+v, want cause %d", name, got, c.want)
		}
	}
}

func TestWhatAFindingShows(t *testing.T) {
	paused, included, undecided := own(Reported, Wanted), other(WithoutAddress, Wanted), other(WithoutAddress, Unknown)
	paused.IsPaused, included.HasPlaceholder, undecided.HasPlaceholder = true, true, true
	excluded := own(Reported, Excluded)
	excluded.Ground = Dropped
	successor := other(Reported, Excluded)
	successor.Ground, successor.Reason = NoAddress, "no address is left"
	type shown struct {
		cause      Cause
		ground     Ground
		isExcluded bool
	}
	for name, c := range map[string]struct {
		record  Record
		objects []Object
		want    shown
	}{
		"no object":                  {want: shown{NoObjectLeft, Gone, false}},
		"no CRD":                     {objects: []Object{own(KindMissing, Wanted)}, want: shown{DefinitionMissing, Gone, false}},
		"unreadable":                 {objects: []Object{own(Unreadable, Wanted)}, want: shown{Held, Undecided, false}},
		"paused":                     {objects: []Object{paused}, want: shown{Held, Undecided, false}},
		"filtered out":               {objects: []Object{own(Omitted, Wanted)}, want: shown{NotSelected, Filtered, false}},
		"omitted during an outage":   {Record{Interrupted: "no answer"}, []Object{own(Omitted, Wanted)}, shown{Held, Undecided, false}},
		"without address":            {objects: []Object{own(AwaitsAddress, Wanted)}, want: shown{ObjectIncomplete, Incomplete, false}},
		"published without address":  {objects: []Object{included}, want: shown{NoObjectLeft, Gone, false}},
		"undecided without address":  {objects: []Object{undecided}, want: shown{Held, Undecided, false}},
		"excluded":                   {objects: []Object{excluded}, want: shown{ExcludedByRule, Dropped, false}},
		"excluded, with a successor": {objects: []Object{excluded, other(Reported, Wanted)}, want: shown{NoObjectLeft, Gone, false}},
		"only an excluded successor": {objects: []Object{successor}, want: shown{NoObjectLeft, Gone, false}},
		"gone, and its successor is refused": {
			Record{Object: claim.Ref{Kind: "ingress"}, Replacement: ReplacementNotStorable}, []Object{other(Reported, Wanted)},
			shown{ObjectIncomplete, Incomplete, false},
		},
		"its own replacement is refused": {
			Record{Object: claim.Ref{Kind: "ingress"}, Replacement: ReplacementNotStorable}, []Object{own(Reported, Wanted)},
			shown{ReplacementRefused, Kept, false},
		},
		"excluded in a clone": {Record{OtherCluster: "its heartbeat"}, []Object{excluded}, shown{OtherCluster, Dropped, true}},
		"only an excluded successor has its value during a hold": {
			Record{Values: []string{otherValue}}, []Object{successor, {State: Unreadable}}, shown{ExcludedByRule, NoAddress, false},
		},
	} {
		f := Decide(&c.record, c.objects)
		if got := (shown{f.Cause, f.Ground, f.IsExcluded}); got != c.want {
			t.Errorf("%s: got %+v, want %+v", name, got, c.want)
		}
	}
}

func TestAddressesAndCNAMEsAreOneRecord(t *testing.T) {
	for typ, want := range map[string]string{"A": "", "AAAA": "", "CNAME": "", "MX": "MX"} {
		if got := NewRecord("public", "www", typ, "", nil, "ingress/shop/web", true); got.Type != want || got.Object.Name != "web" {
			t.Errorf("%s: got %+v, want the type %q", typ, got, want)
		}
	}
}

func TestTheReportedObjectsSuggestAFilter(t *testing.T) {
	for _, c := range []struct {
		reported            string
		mayEmpty, omitsKind bool
		want                Filter
	}{
		{reported: "ingress/shop/other", mayEmpty: true, want: objectFilter},
		{reported: "ingress/wiki/web", want: namespaceFilter},
		{reported: "service/shop/web", want: missingSource, omitsKind: true},
		{want: missingSource, omitsKind: true},
		{mayEmpty: true, want: EmptyLabelFilter, omitsKind: true},
	} {
		sources := Sources{}
		if c.reported != "" {
			sources.Add(c.reported)
		}
		if got := sources.FilterOf("ingress/shop/web", c.mayEmpty); got != c.want || got.OmitsKind() != c.omitsKind {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}

func TestOnlyAFirstAddressShowsHowFarExternalDNSHasRead(t *testing.T) {
	first, second := []string{ownValue}, []string{otherValue}
	for name, c := range map[string]struct {
		kind     string
		versions [][]string // the addresses of the object; external-dns reports first
		want     bool
	}{
		"an Ingress":          {"ingress", [][]string{nil, first}, true},
		"a Service":           {"service", [][]string{nil, first}, true},
		"a route":             {"httproute", [][]string{nil, first}, false},
		"another address":     {"ingress", [][]string{nil, second}, false},
		"a returning address": {"ingress", [][]string{first, nil, first}, false},
		"no change":           {"ingress", [][]string{first}, false},
	} {
		index, ref := claim.NewIndex(), claim.Ref{Kind: c.kind, Namespace: "shop", Name: "web"}
		for _, targets := range c.versions {
			index.Put(&claim.Claim{Ref: ref, Hosts: []string{"www.example.org"}, Targets: targets, Pending: targets == nil})
		}
		progress := Progress{}
		progress.Add(index.Snapshot(), ref.String(), first)
		if got := !progress.Of(claim.Ref{Kind: c.kind, Namespace: "shop", Name: "other"}).IsZero(); got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
	}
}
