package main

import "testing"

const zone = "z.example"

// pair is a model of two primaries with one zone, and alone one of a single primary; in both others wrote old.
func pair(t *testing.T) *model {
	t.Helper()
	return withOld(newModel(map[string][]string{"home": {"one", "two"}}))
}

func alone(t *testing.T) *model {
	t.Helper()
	return withOld(newModel(map[string][]string{"home": {"one"}}))
}

func withOld(m *model) *model {
	m.add(zone, "home", content{"www A": "asked"})
	for _, s := range m.homes["home"] {
		m.wrote(s, zone, "old TXT", "1", true)
	}
	return m
}

func right(t *testing.T, m *model, server string, is content) {
	t.Helper()
	if wrong := m.zones[zone].compare(server, is); len(wrong) > 0 {
		t.Errorf("%s with %v: %q; want it right", server, is, wrong)
	}
}

func wrong(t *testing.T, m *model, server string, is content) {
	t.Helper()
	if len(m.zones[zone].compare(server, is)) == 0 {
		t.Errorf("%s with %v is right; want it wrong", server, is)
	}
}

func TestCompare(t *testing.T) {
	m := alone(t)
	right(t, m, "one", content{"www A": "asked", "old TXT": "1"})
	for _, is := range []content{
		{"old TXT": "1"},
		{"www A": "other", "old TXT": "1"},
		{"www A": "asked"},
		{"www A": "asked", "old TXT": "2"},
		{"www A": "asked", "old TXT": "1", "more A": "x"},
	} {
		wrong(t, m, "one", is)
	}
	m.wrote("one", zone, "old TXT", "2", false)
	right(t, m, "one", content{"www A": "asked", "old TXT": "1"})
	right(t, m, "one", content{"www A": "asked", "old TXT": "2"})
	wrong(t, m, "one", content{"www A": "asked"})
}

// TestRestoredAlone: a backup takes back what others wrote after it, and nothing else.
func TestRestoredAlone(t *testing.T) {
	m := alone(t)
	m.zones[zone].ask("gone A", "before")
	m.zones[zone].ask("gone A", "was")
	m.zones[zone].ask("gone A", "") // and the server has it still
	b := m.copied("one")
	m.zones[zone].asked["late A"] = "late"
	m.wrote("one", zone, "old TXT", "2", true)
	m.wrote("one", zone, "new TXT", "3", true)
	m.restored("one", b)
	right(t, m, "one", content{"www A": "asked", "late A": "late", "old TXT": "1"})
	right(t, m, "one", content{"www A": "asked", "late A": "late", "old TXT": "1", "gone A": "was"})
	right(t, m, "one", content{"www A": "asked", "late A": "late", "old TXT": "1", "gone A": "before"})
	wrong(t, m, "one", content{"www A": "asked", "late A": "late", "old TXT": "2"})
	wrong(t, m, "one", content{"www A": "asked", "late A": "late"})
	wrong(t, m, "one", content{"www A": "asked", "old TXT": "1"})

	// What a deleted object had may be there at the end of a round, and be deleted in the next one.
	m.zones[zone].learn("one", content{"www A": "asked", "late A": "late", "old TXT": "1", "gone A": "was"})
	right(t, m, "one", content{"www A": "asked", "late A": "late", "old TXT": "1", "gone A": "was"})
	right(t, m, "one", content{"www A": "asked", "late A": "late", "old TXT": "1"})
	wrong(t, m, "one", content{"www A": "asked", "late A": "late", "gone A": "was"})
}

// TestRestoredOfTwo: what the other primary has comes back, and what the backup has may stay.
func TestRestoredOfTwo(t *testing.T) {
	m := pair(t)
	b := m.copied("one")
	for _, s := range []string{"one", "two"} {
		m.wrote(s, zone, "old TXT", "", true)
		m.wrote(s, zone, "new TXT", "3", true)
	}
	m.wrote("one", zone, "half TXT", "4", true) // two was down
	m.restored("one", b)
	for _, s := range []string{"one", "two"} {
		right(t, m, s, content{"www A": "asked", "new TXT": "3"})
		wrong(t, m, s, content{"www A": "asked"})
	}
	right(t, m, "one", content{"www A": "asked", "new TXT": "3", "old TXT": "1"})
	wrong(t, m, "two", content{"www A": "asked", "new TXT": "3", "old TXT": "1"})
	right(t, m, "one", content{"www A": "asked", "new TXT": "3", "half TXT": "4"})
	wrong(t, m, "two", content{"www A": "asked", "new TXT": "3", "half TXT": "4"})
	if got, named := m.zones[zone].unlike()["old TXT"]; !named || got != "" {
		t.Errorf("%q, %t; want old TXT deleted, as others had it", got, named)
	}
}

// TestOvertaken: a backup whose serial is what it was before is taken for whole.
func TestOvertaken(t *testing.T) {
	m := pair(t)
	b := m.copied("one")
	for _, s := range []string{"one", "two"} {
		m.wrote(s, zone, "new TXT", "3", true)
	}
	m.restored("one", b)
	m.copied("one") // another backup changes nothing about it
	m.overtaken("one")
	right(t, m, "one", content{"www A": "asked", "old TXT": "1"})
	right(t, m, "one", content{"www A": "asked", "old TXT": "1", "new TXT": "3"})
	wrong(t, m, "one", content{"www A": "asked", "new TXT": "3"})
	wrong(t, m, "two", content{"www A": "asked", "old TXT": "1"})
}

func TestEmptied(t *testing.T) {
	m := pair(t)
	m.emptied("one")
	right(t, m, "one", content{"www A": "asked", "old TXT": "1"})
	wrong(t, m, "one", content{"www A": "asked"})
}

// TestLearn: what was open is settled by what is there, and what servers have differently is named.
func TestLearn(t *testing.T) {
	m := pair(t)
	e := m.zones[zone]
	m.wrote("one", zone, "old TXT", "2", false)
	e.learn("one", content{"www A": "asked", "old TXT": "2"})
	e.learn("two", content{"www A": "asked", "old TXT": "1"})
	wrong(t, m, "one", content{"www A": "asked", "old TXT": "1"})
	if got := e.unlike(); len(got) != 1 || got["old TXT"] != "2" {
		t.Errorf("unlike: %v; want old TXT alone, as it was written last", got)
	}
}

func TestMoved(t *testing.T) {
	m := withOld(newModel(map[string][]string{"home": {"one"}, "other": {"two", "three"}}))
	m.moved(zone, "other")
	for _, server := range []string{"two", "three"} {
		right(t, m, server, content{"www A": "asked", "old TXT": "1"})
		wrong(t, m, server, content{"www A": "asked"})
	}
}
