package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"strings"
	"time"

	"github.com/miekg/dns"

	"github.com/spokedns/spokedns/e2e/stack"
)

// hands are others who write into the zones, by signed updates. They have every primary take what they write, and come
// back to one that did not.
type hands struct {
	*world
	owed map[debt]string // what a server has still to be told: the value, "" to delete
}

type debt struct{ server, zone, key string }

// write sets the texts of a name, or deletes them (""), on all primaries of a zone.
func (h *hands) write(ctx context.Context, zone, name, value string) {
	e := h.model.zones[zone]
	key := name + "." + zone + ". TXT"
	for _, server := range h.model.homes[e.home] {
		h.tell(ctx, debt{server, zone, key}, value)
	}
}

func (h *hands) tell(ctx context.Context, d debt, value string) {
	err := h.update(ctx, d.server, d.zone, replacement(d.key, value))
	h.model.wrote(d.server, d.zone, d.key, value, err == nil)
	if err != nil {
		h.owed[d] = value
		return
	}
	delete(h.owed, d)
}

// settle repeats what was not taken, and returns nil when nothing is left.
func (h *hands) settle(ctx context.Context) error {
	var failed error
	for d, value := range maps.Clone(h.owed) {
		if h.model.zones[d.zone].gone {
			delete(h.owed, d)
			continue
		}
		h.tell(ctx, d, value)
		if _, still := h.owed[d]; still && !h.model.zones[d.zone].off {
			failed = fmt.Errorf("%s does not take %s of others", d.server, d.key)
		}
	}
	return failed
}

// meddle changes an RRset that an object asks for, behind everybody's back. That it does not last is the point.
func (h *hands) meddle(ctx context.Context, zone, key string) {
	server := h.model.homes[h.model.zones[zone].home][0]
	value := `60 "meddled"`
	if strings.HasSuffix(key, " A") {
		value = "60 198.51.100.66"
	}
	_ = h.update(ctx, server, zone, func(m *dns.Msg) {
		replacement(key, value)(m)
		name, typ, _ := strings.Cut(key, " ")
		m.RRsetUsed([]dns.RR{&dns.ANY{Hdr: dns.RR_Header{Name: name, Rrtype: dns.StringToType[typ]}}}) // else it would be theirs
	})
}

// replacement is an update that has one RRset instead of what there is.
func replacement(key, value string) func(*dns.Msg) {
	return func(m *dns.Msg) {
		name, typ, _ := strings.Cut(key, " ")
		m.RemoveRRset([]dns.RR{&dns.ANY{Hdr: dns.RR_Header{Name: name, Rrtype: dns.StringToType[typ]}}})
		ttl, values, _ := strings.Cut(value, " ")
		for v := range strings.SplitSeq(values, " | ") {
			if rr, err := dns.NewRR(strings.Join([]string{name, ttl, "IN", typ, v}, " ")); err == nil && v != "" {
				m.Insert([]dns.RR{rr})
			}
		}
	}
}

func (h *hands) update(ctx context.Context, server, zone string, change func(*dns.Msg)) error {
	s := h.servers[server]
	m := new(dns.Msg).SetUpdate(dns.Fqdn(zone))
	change(m)
	m.SetTsig(dns.Fqdn(s.Key.Name), dns.Fqdn(s.Key.Algorithm), 300, time.Now().Unix())
	c := dns.Client{Net: "tcp", Timeout: 3 * time.Second, TsigSecret: map[string]string{dns.Fqdn(s.Key.Name): s.Key.Secret}}
	in, _, err := c.ExchangeContext(ctx, m, s.Addr)
	if err == nil && in.Rcode != dns.RcodeSuccess {
		err = errors.New(dns.RcodeToString[in.Rcode])
	}
	return err
}

// crowd writes thousands of records into a zone. One that is new is not a primary's for a moment, and refuses them.
func (h *hands) crowd(ctx context.Context, server, zone string) error {
	const messages, names = 40, 250
	for i := range messages {
		write := func(m *dns.Msg) {
			for k := range names {
				name := fmt.Sprintf("n%d.%s.", i*names+k, zone)
				rr := &dns.A{
					Hdr: dns.RR_Header{Name: name, Rrtype: dns.TypeA, Class: dns.ClassINET, Ttl: 300},
					A:   []byte{10, byte(i), byte(k), 1}, //nolint:gosec // small
				}
				m.Insert([]dns.RR{rr})
				h.model.wrote(server, zone, name+" A", "300 "+rr.A.String(), true)
			}
		}
		err := stack.Eventually(ctx, time.Minute, func(ctx context.Context) error { return h.update(ctx, server, zone, write) })
		if err != nil {
			return fmt.Errorf("records of others for %s on %s: %w", zone, server, err)
		}
	}
	return nil
}

// catchUp writes until the zones of a server that was put back have the serials they had before.
func (h *hands) catchUp(ctx context.Context, server string) {
	const most = 600
	s := h.servers[server]
	for zone, before := range s.serials {
		var serial uint32
		loaded := stack.Eventually(ctx, 5*time.Second, func(ctx context.Context) (err error) {
			serial, err = serialOf(ctx, s.Addr, zone)
			return err
		})
		for i := 0; i < most && loaded == nil && int32(before-serial) > 0; i++ { //nolint:gosec // as RFC 1982 compares
			h.write(ctx, zone, "tick", fmt.Sprintf("60 %q", fmt.Sprint(i)))
			serial, loaded = serialOf(ctx, s.Addr, zone)
		}
	}
}
