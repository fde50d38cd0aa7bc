package nameserver

import "testing"

func TestBINDShowsLoadsOnlyWithoutASignedCopy(t *testing.T) {
	for _, c := range []struct {
		status map[string]string
		want   string
	}{
		{map[string]string{"type": "primary", "last loaded": "noon"}, "noon"},
		{map[string]string{"type": "primary", "last loaded": "noon", "inline signing": "no"}, "noon"},
		{map[string]string{"type": "primary", "last loaded": "noon", "inline signing": "yes"}, ""},
		{map[string]string{"type": "primary", "last loaded": "noon", "signed serial": "7"}, ""},
		{map[string]string{"type": "secondary", "last loaded": "noon"}, ""},
		{nil, ""},
	} {
		if got := bindLoadEvidence(c.status); got != (LoadEvidence{LastLoaded: c.want}) {
			t.Errorf("%v: got %+v, want the time %q", c.status, got, c.want)
		}
	}
}

func TestKnotsJournalCountsOnlyIfItOmitsLoads(t *testing.T) {
	type section = map[string][]string
	for _, c := range []struct {
		zone, template section
		want           bool
	}{
		{nil, nil, true},
		{nil, section{"zonefile-load": {"difference"}}, false},
		{section{"zonefile-load": {"whole"}}, section{"zonefile-load": {"difference"}}, true},
		{section{"zonefile-load": {"unknown"}}, nil, false},
		{nil, section{"zonefile-load": {"none"}, "journal-content": {"all"}}, true},
		{nil, section{"journal-content": {"none"}}, false},
		{nil, section{"provide-ixfr": {"off"}}, false},
		{section{"master": {"other"}}, nil, false},
	} {
		if got := knotLoadEvidence(c.zone, c.template); got != (LoadEvidence{JournalsUpdates: c.want}) {
			t.Errorf("%v with the template %v: got %+v, want %t", c.zone, c.template, got, c.want)
		}
	}
}
