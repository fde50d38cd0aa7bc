package main

import "testing"

const zone = "z.example"

// twoPrimaries returns a model with two primaries, and one zone that has the unmanaged record "old".
func twoPrimaries(t *testing.T) *model {
	t.Helper()
	return withZone(newModel(map[string][]string{"main": {"one", "two"}}))
}

func onePrimary(t *testing.T) *model {
	t.Helper()
	return withZone(newModel(map[string][]string{"main": {"one"}}))
}

func withZone(m *model) *model {
	m.add(zone, "main", content{"www A": "requested"})
	for _, s := range m.groups["main"] {
		m.wrote(s, zone, "old TXT", "1", confirmedUpdate)
	}
	return m
}

func checkAccepted(t *testing.T, m *model, server string, actual content) {
	t.Helper()
	if wrong := m.zones[zone].compare(server, actual); len(wrong) > 0 {
		t.Errorf("%s with %v: %q; want no differences", server, actual, wrong)
	}
}

func checkRejected(t *testing.T, m *model, server string, actual content) {
	t.Helper()
	if len(m.zones[zone].compare(server, actual)) == 0 {
		t.Errorf("%s with %v is accepted; want a difference", server, actual)
	}
}

func TestCompareFindsEveryDifference(t *testing.T) {
	m := onePrimary(t)
	checkAccepted(t, m, "one", content{"www A": "requested", "old TXT": "1"})
	for _, actual := range []content{
		{"old TXT": "1"},
		{"www A": "other", "old TXT": "1"},
		{"www A": "requested"},
		{"www A": "requested", "old TXT": "2"},
		{"www A": "requested", "old TXT": "1", "more A": "x"},
	} {
		checkRejected(t, m, "one", actual)
	}
	m.wrote("one", zone, "old TXT", "2", unconfirmedUpdate)
	checkAccepted(t, m, "one", content{"www A": "requested", "old TXT": "1"})
	checkAccepted(t, m, "one", content{"www A": "requested", "old TXT": "2"})
	checkRejected(t, m, "one", content{"www A": "requested"})
}

func TestRestoredSinglePrimaryLosesLaterWrites(t *testing.T) {
	m := onePrimary(t)
	m.zones[zone].setDesired("gone A", "before")
	m.zones[zone].setDesired("gone A", "was")
	m.zones[zone].setDesired("gone A", "") // the server still has the record
	b := m.snapshot("one")
	m.zones[zone].desired["late A"] = "late"
	m.wrote("one", zone, "old TXT", "2", confirmedUpdate)
	m.wrote("one", zone, "new TXT", "3", confirmedUpdate)
	m.restored("one", b)
	checkAccepted(t, m, "one", content{"www A": "requested", "late A": "late", "old TXT": "1"})
	checkAccepted(t, m, "one", content{"www A": "requested", "late A": "late", "old TXT": "1", "gone A": "was"})
	checkAccepted(t, m, "one", content{"www A": "requested", "late A": "late", "old TXT": "1", "gone A": "before"})
	checkRejected(t, m, "one", content{"www A": "requested", "late A": "late", "old TXT": "2"})
	checkRejected(t, m, "one", content{"www A": "requested", "late A": "late"})
	checkRejected(t, m, "one", content{"www A": "requested", "old TXT": "1"})

	// The record of a deleted object may exist at the end of a round, and be deleted in the next one.
	m.zones[zone].learn("one", content{"www A": "requested", "late A": "late", "old TXT": "1", "gone A": "was"})
	checkAccepted(t, m, "one", content{"www A": "requested", "late A": "late", "old TXT": "1", "gone A": "was"})
	checkAccepted(t, m, "one", content{"www A": "requested", "late A": "late", "old TXT": "1"})
	checkRejected(t, m, "one", content{"www A": "requested", "late A": "late", "gone A": "was"})
}

// Outdated records from the backup may remain.
func TestRestoredPrimaryRecoversFromItsPeer(t *testing.T) {
	m := twoPrimaries(t)
	b := m.snapshot("one")
	for _, s := range []string{"one", "two"} {
		m.wrote(s, zone, "old TXT", "", confirmedUpdate)
		m.wrote(s, zone, "new TXT", "3", confirmedUpdate)
	}
	m.wrote("one", zone, "half TXT", "4", confirmedUpdate) // two was down
	m.restored("one", b)
	for _, s := range []string{"one", "two"} {
		checkAccepted(t, m, s, content{"www A": "requested", "new TXT": "3"})
		checkRejected(t, m, s, content{"www A": "requested"})
	}
	checkAccepted(t, m, "one", content{"www A": "requested", "new TXT": "3", "old TXT": "1"})
	checkRejected(t, m, "two", content{"www A": "requested", "new TXT": "3", "old TXT": "1"})
	checkAccepted(t, m, "one", content{"www A": "requested", "new TXT": "3", "half TXT": "4"})
	checkRejected(t, m, "two", content{"www A": "requested", "new TXT": "3", "half TXT": "4"})
	if got, named := m.zones[zone].divergent()["old TXT"]; !named || got != "" {
		t.Errorf("old TXT is %q, divergent: %t; want it divergent and deleted, as by the last write", got, named)
	}
}

// A restore is undetectable once the serial has reached its former value.
func TestUndetectableRestoreMayLoseRecords(t *testing.T) {
	m := twoPrimaries(t)
	b := m.snapshot("one")
	for _, s := range []string{"one", "two"} {
		m.wrote(s, zone, "new TXT", "3", confirmedUpdate)
	}
	m.restored("one", b)
	m.snapshot("one") // another backup does not affect the result
	m.overtaken("one")
	checkAccepted(t, m, "one", content{"www A": "requested", "old TXT": "1"})
	checkAccepted(t, m, "one", content{"www A": "requested", "old TXT": "1", "new TXT": "3"})
	checkRejected(t, m, "one", content{"www A": "requested", "new TXT": "3"})
	checkRejected(t, m, "two", content{"www A": "requested", "old TXT": "1"})
}

func TestEmptiedPrimaryRecoversFromItsPeer(t *testing.T) {
	m := twoPrimaries(t)
	m.emptied("one")
	checkAccepted(t, m, "one", content{"www A": "requested", "old TXT": "1"})
	checkRejected(t, m, "one", content{"www A": "requested"})
}

func TestLearnResolvesUncertainWrites(t *testing.T) {
	m := twoPrimaries(t)
	e := m.zones[zone]
	m.wrote("one", zone, "old TXT", "2", unconfirmedUpdate)
	e.learn("one", content{"www A": "requested", "old TXT": "2"})
	e.learn("two", content{"www A": "requested", "old TXT": "1"})
	checkRejected(t, m, "one", content{"www A": "requested", "old TXT": "1"})
	if got := e.divergent(); len(got) != 1 || got["old TXT"] != "2" {
		t.Errorf("divergent: %v; want only old TXT, with its last written value", got)
	}
}

func TestMovedZoneKeepsUnmanagedRecords(t *testing.T) {
	m := withZone(newModel(map[string][]string{"main": {"one"}, "other": {"two", "three"}}))
	m.moved(zone, "other")
	for _, server := range []string{"two", "three"} {
		checkAccepted(t, m, server, content{"www A": "requested", "old TXT": "1"})
		checkRejected(t, m, server, content{"www A": "requested"})
	}
}
