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

// otherWriter simulates other programs that write unmanaged records with signed updates. It sends each update to every primary, and retries
// the ones that failed.
type otherWriter struct {
	*environment
	pending map[rrsetRef]string // values of failed updates; "" is a deletion
}

// rrsetRef identifies an RRset on one server. The key is "<name> <type>".
type rrsetRef struct{ server, zone, key string }

// write sets the TXT record of a name on all primaries of a zone. An empty value deletes it.
func (w *otherWriter) write(ctx context.Context, zone, name, value string) {
	e := w.model.zones[zone]
	key := name + "." + zone + ". TXT"
	for _, server := range w.model.groups[e.group] {
		w.send(ctx, rrsetRef{server, zone, key}, value)
	}
}

// send replaces an RRset on one server, and notes that in the model. A failed update is kept for retryPending.
func (w *otherWriter) send(ctx context.Context, ref rrsetRef, value string) {
	err := w.update(ctx, ref.server, ref.zone, func(m *dns.Msg) { replaceRRset(m, ref.key, value) })
	confirmed := err == nil
	w.model.wrote(ref.server, ref.zone, ref.key, value, confirmed)
	if !confirmed {
		w.pending[ref] = value
		return
	}
	delete(w.pending, ref)
}

// retryPending repeats the failed updates, and returns an error if one fails again, unless its zone is already reported as faulty.
func (w *otherWriter) retryPending(ctx context.Context) error {
	var failed error
	for ref, value := range maps.Clone(w.pending) {
		if w.model.zones[ref.zone].deleted {
			delete(w.pending, ref)
			continue
		}
		w.send(ctx, ref, value)
		if _, stillPending := w.pending[ref]; stillPending && !w.model.zones[ref.zone].lossReported {
			failed = fmt.Errorf("%s does not accept an update of the unmanaged record %s", ref.server, ref.key)
		}
	}
	return failed
}

// meddle changes a managed RRset without updating the model, because the controller must revert the change.
func (w *otherWriter) meddle(ctx context.Context, zone, key string) {
	group := w.model.zones[zone].group
	server := w.model.groups[group][0]
	value := `60 "meddled"`
	if strings.HasSuffix(key, " A") {
		value = "60 198.51.100.66"
	}
	// The update may fail, for example while the server is down. There is nothing to revert then.
	_ = w.update(ctx, server, zone, func(m *dns.Msg) {
		replaceRRset(m, key, value)
		m.RRsetUsed(wholeRRset(key)) // the RRset must exist, or the update would create an unmanaged one
	})
}

// replaceRRset adds the replacement of an RRset to an update. The value is "<ttl> <data> | <data>", or empty for a deletion.
func replaceRRset(m *dns.Msg, key, value string) {
	m.RemoveRRset(wholeRRset(key))

	name, typ, _ := strings.Cut(key, " ")
	ttl, allData, _ := strings.Cut(value, " ")
	for data := range strings.SplitSeq(allData, " | ") {
		if data == "" {
			continue // a deletion
		}
		line := strings.Join([]string{name, ttl, "IN", typ, data}, " ")
		if rr, err := dns.NewRR(line); err == nil {
			m.Insert([]dns.RR{rr})
		}
	}
}

// wholeRRset returns the record without data with which an update refers to an RRset.
func wholeRRset(key string) []dns.RR {
	name, typ, _ := strings.Cut(key, " ")
	return []dns.RR{&dns.ANY{Hdr: dns.RR_Header{Name: name, Rrtype: dns.StringToType[typ]}}}
}

// update sends a signed update, whose content is added by change.
func (w *otherWriter) update(ctx context.Context, server, zone string, change func(*dns.Msg)) error {
	s := w.servers[server]
	m := new(dns.Msg).SetUpdate(dns.Fqdn(zone))
	change(m)
	m.SetTsig(dns.Fqdn(s.Key.Name), dns.Fqdn(s.Key.Algorithm), allowedClockSkew, time.Now().Unix())
	c := dns.Client{Net: "tcp", Timeout: 3 * time.Second, TsigSecret: map[string]string{dns.Fqdn(s.Key.Name): s.Key.Secret}}
	in, _, err := c.ExchangeContext(ctx, m, s.Addr)
	if err == nil && in.Rcode != dns.RcodeSuccess {
		err = errors.New(dns.RcodeToString[in.Rcode])
	}
	return err
}

// populate writes 10,000 records to a zone. It retries, because a new zone refuses updates until it has become a primary zone.
func (w *otherWriter) populate(ctx context.Context, server, zone string) error {
	const messages, names = 40, 250
	for i := range messages {
		write := func(m *dns.Msg) {
			for k := range names {
				name := fmt.Sprintf("n%d.%s.", i*names+k, zone)
				rr := &dns.A{
					Hdr: dns.RR_Header{Name: name, Rrtype: dns.TypeA, Class: dns.ClassINET, Ttl: 300},
					A:   []byte{10, byte(i), byte(k), 1},
				}
				m.Insert([]dns.RR{rr})
				w.model.wrote(server, zone, name+" A", "300 "+rr.A.String(), confirmedUpdate)
			}
		}
		err := stack.Eventually(ctx, time.Minute, func(ctx context.Context) error { return w.update(ctx, server, zone, write) })
		if err != nil {
			return fmt.Errorf("write unmanaged records to %s on %s: %w", zone, server, err)
		}
	}
	return nil
}

// catchUp writes to the zones of a restored server until they reach their serials from before the restore.
func (w *otherWriter) catchUp(ctx context.Context, server string) {
	s := w.servers[server]
	for zone, serialBeforeRestore := range s.serials {
		w.raiseSerial(ctx, s, zone, serialBeforeRestore)
	}
}

// raiseSerial rewrites one record until the zone's serial on the server has reached the target. It gives up if it cannot read the serial.
func (w *otherWriter) raiseSerial(ctx context.Context, s *server, zone string, target uint32) {
	const maxWrites = 600
	var serial uint32
	err := stack.Eventually(ctx, 5*time.Second, func(ctx context.Context) (err error) {
		serial, err = serialOf(ctx, s.Addr, zone)
		return err
	})
	for i := range maxWrites {
		caughtUp := int32(target-serial) <= 0 // serial arithmetic (RFC 1982)
		if err != nil || caughtUp {
			break
		}
		w.write(ctx, zone, "tick", fmt.Sprintf("60 %q", fmt.Sprint(i)))
		serial, err = serialOf(ctx, s.Addr, zone)
	}
}
