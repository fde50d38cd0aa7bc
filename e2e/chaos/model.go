package main

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// content is a zone as a transfer shows it: by "name type", "ttl value | value". Of the SOA the serial is left out.
type content map[string]string

// held is what others wrote on one server: by key the contents that are right, of which "" is none. There is more than
// one while nobody can know: an update was not answered, or a backup was restored where servers had different things.
type held map[string][]string

// model is what has to be there in the end, whatever happened on the way.
type model struct {
	homes map[string][]string // the primaries of each home
	zones map[string]*expected
}

// expected is what one zone has to hold.
type expected struct {
	home  string
	gone  bool            // its DNSZone was deleted
	off   bool            // a loss in it is told, and not told again before it is right
	asked content         // by objects: exactly this, on every primary
	asks  held            // what objects asked for since all was right, by key: servers may still have any of it
	free  map[string]bool // keys about which servers may differ: more is asked for than BIND takes
	on    map[string]held // by server
	said  content         // what others wrote last, "" when they deleted it
	stale map[string]bool // servers that a backup gave the zone back, though its DNSZone was deleted
	left  map[string]bool // keys of deleted objects that a backup brought back: external-dns deletes them later, if it can
	older map[string]held // by server that was put back: what it may still have, until it was seen to be right

	former     []string        // servers from which it has moved
	mistaken   map[string]bool // names of DNSRecords whose last edit must be refused
	overstated error           // a status was better than the servers
}

// backup is what the model knows of a moment at which a server's files were copied.
type backup struct {
	held  map[string]held
	asked map[string]held
}

func newModel(homes map[string][]string) *model {
	return &model{homes: homes, zones: map[string]*expected{}}
}

func (m *model) add(zone, home string, asked content) {
	e := &expected{
		home:  home,
		asked: asked,
		asks:  held{},
		free:  map[string]bool{},
		on:    map[string]held{},
		said:  content{},
		stale: map[string]bool{},
		left:  map[string]bool{},
		older: map[string]held{},

		mistaken: map[string]bool{},
	}
	for _, server := range m.homes[home] {
		e.on[server] = held{}
	}
	m.zones[zone] = e
}

// moved notes that a zone has another home. Its servers must have what other programs wrote on the former ones.
func (m *model) moved(zone, home string) {
	e, all := m.zones[zone], held{}
	for _, h := range e.on {
		for key, values := range h {
			all[key] = union(all[key], values)
		}
	}
	e.former, e.home, e.on = m.homes[e.home], home, map[string]held{}
	for _, server := range m.homes[home] {
		e.on[server] = maps.Clone(all)
	}
}

// wrote notes that others had a server take an RRset, or delete it (""). When that is not sure, either may stand; also on a
// server that was put back, for what it lost may come from another primary in the same moment.
func (m *model) wrote(server, zone, key, now string, sure bool) {
	h := m.zones[zone].on[server]
	m.zones[zone].said[key] = now
	if _, putBack := m.zones[zone].older[server]; sure && !putBack {
		h[key] = []string{now}
		return
	}
	h[key] = union(orNone(h[key]), []string{now})
}

func orNone(values []string) []string {
	if len(values) == 0 {
		return []string{""}
	}
	return values
}

func union(lists ...[]string) []string {
	all := slices.Concat(lists...)
	slices.Sort(all)
	return slices.Compact(all)
}

// copied is what a copy of a server's files holds.
func (m *model) copied(server string) backup {
	b := backup{held: map[string]held{}, asked: map[string]held{}}
	for name, e := range m.zones {
		if h, has := e.on[server]; has { // also when its DNSZone has just been deleted: the server may have it still
			b.held[name], b.asked[name] = e.orOlder(server, h), held{}
			for key, value := range e.asked {
				b.asked[name][key] = []string{value}
			}
			for key, values := range e.asks {
				b.asked[name][key] = union(b.asked[name][key], values)
			}
		}
	}
	return b
}

// restored notes that a server has a backup's files again. What others wrote after the backup is gone with it, unless
// another primary has it. What the backup has may stand, also what others deleted or changed since: nobody knows which is
// younger; and so may what an object asked for then, and none does now.
func (m *model) restored(server string, b backup) {
	for name, e := range m.zones {
		h, has := e.on[server]
		if !has {
			continue
		}
		was, had := b.held[name]
		if e.gone {
			e.stale[server] = had
			continue
		}
		e.on[server], e.older[server] = e.after(server, h, was), was
		for key, values := range b.asked[name] {
			if e.asked[key] == "" {
				e.on[server][key] = union(orNone(e.on[server][key]), []string{""}, values)
				e.left[key] = true
			}
		}
	}
}

// overtaken notes that others wrote to a server that was put back until its serials were what they had been: nobody can see
// that it lacks something. That its primaries differ is told, and what it has may stay so.
func (m *model) overtaken(server string) {
	for _, e := range m.zones {
		if h, has := e.on[server]; has {
			e.on[server] = e.orOlder(server, h)
		}
	}
}

// ask notes what objects ask for from now on, "" for nothing.
func (e *expected) ask(key, value string) {
	if was, asked := e.asked[key]; asked {
		e.asks[key] = append(e.asks[key], was)
	}
	if e.asked[key] = value; value == "" {
		delete(e.asked, key)
	}
}

// orOlder is what a server has, or had in the backup that it was put back to.
func (e *expected) orOlder(server string, h held) held {
	h = maps.Clone(h)
	if was, putBack := e.older[server]; putBack {
		for key := range h {
			h[key] = union(orNone(h[key]), orNone(was[key]))
		}
	}
	return h
}

// after is what is right on a server that was put back from now to was.
func (e *expected) after(server string, now, was held) held {
	next := held{}
	if len(e.on) == 1 {
		for key, values := range was {
			if e.asked[key] == "" {
				next[key] = values
			}
		}
		return next
	}
	for key := range joined(now, was, e.on) {
		for peer, has := range e.on {
			if peer != server {
				next[key] = union(next[key], orNone(has[key]))
			}
		}
		next[key] = union(next[key], slices.DeleteFunc(slices.Clone(was[key]), func(v string) bool { return v == "" }))
		if mine := orNone(now[key]); !slices.Equal(next[key], mine) { // it is not the same everywhere
			next[key] = union(next[key], mine)
		}
	}
	return next
}

func joined(now, was held, on map[string]held) map[string]bool {
	keys := map[string]bool{}
	for _, h := range append(slices.Collect(maps.Values(on)), now, was) {
		for key := range h {
			keys[key] = true
		}
	}
	return keys
}

// emptied notes that a server lost all it had. What others wrote comes back from another primary.
func (m *model) emptied(server string) { m.restored(server, backup{}) }

// compare says in what a zone on a server is other than it has to be.
func (e *expected) compare(server string, is content) []string {
	var wrong []string
	for key, want := range e.asked {
		if got := is[key]; got != want && !e.free[key] {
			wrong = append(wrong, fmt.Sprintf("%s: an object asks for %q, there is %q", key, clip(want), clip(got)))
		}
	}
	h := e.on[server]
	for key, right := range h {
		if got := is[key]; e.asked[key] == "" && !e.free[key] && !slices.Contains(right, got) {
			wrong = append(wrong, fmt.Sprintf("%s: others wrote %q, there is %q", key, clip(strings.Join(right, `" or "`)), clip(got)))
		}
	}
	for key, got := range is {
		if _, known := h[key]; !known && e.asked[key] == "" && !e.free[key] {
			wrong = append(wrong, fmt.Sprintf("%s: nobody asks for it, there is %q", key, clip(got)))
		}
	}
	slices.Sort(wrong)
	return wrong
}

func clip(s string) string {
	if len(s) > 160 {
		return s[:160] + "…"
	}
	return s
}

// learn takes what was found, and is right, for what has to be there from now on.
func (e *expected) learn(server string, is content) {
	delete(e.older, server)
	clear(e.asks)
	h := e.on[server]
	for key, right := range h {
		switch got := is[key]; {
		case got == "" || e.asked[key] != "":
			delete(h, key)
		case e.left[key]:
			h[key] = []string{got, ""}
		case len(right) > 1:
			h[key] = []string{got}
		}
	}
}

// forgive takes what is there for what has to be, so that one loss is not found again in every round.
func (e *expected) forgive(server string, is content) {
	for key, want := range e.asked {
		if is[key] != want {
			e.free[key] = true
		}
	}
	h := e.on[server]
	for key := range h {
		h[key] = []string{is[key]}
	}
	for key, got := range is {
		if e.asked[key] == "" {
			h[key] = []string{got}
		}
	}
}

// unlike are keys of others that not all primaries have alike, with what was written last.
func (e *expected) unlike() content {
	differ := content{}
	for server, h := range e.on {
		for key, right := range h {
			for peer, has := range e.on {
				if peer != server && !slices.Equal(orNone(has[key]), right) {
					differ[key] = e.said[key]
				}
			}
		}
	}
	return differ
}
