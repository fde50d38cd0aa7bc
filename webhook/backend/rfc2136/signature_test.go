package rfc2136_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/rfc2136"
)

// After a change of the secret, a server rejects messages on existing connections. Callers must not notice this.
func TestAChangedSecretIsUsedAtOnce(t *testing.T) {
	t.Parallel()
	const newSecret = "YW5vdGhlciBzZWNyZXQgYW5vdGhlciBzZWNyZXQ="
	path := filepath.Join(t.TempDir(), "secret")
	write := func(s string) {
		if err := os.WriteFile(path, []byte(s), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	f := startFake(t, nil)
	f.key = rfc2136.TSIG{Name: "key", Secret: secret}
	var rotateAtNextQuery atomic.Bool
	f.answer = func(q *dns.Msg) []*dns.Msg {
		if rotateAtNextQuery.CompareAndSwap(true, false) {
			f.key.Secret = newSecret
			m := new(dns.Msg).SetRcode(q, dns.RcodeNotAuth)
			m.Extra = []dns.RR{&dns.TSIG{
				Hdr:       dns.RR_Header{Name: "key.", Rrtype: dns.TypeTSIG, Class: dns.ClassANY},
				Algorithm: dns.HmacSHA256, OrigId: q.Id, Error: dns.RcodeBadSig,
			}}
			return []*dns.Msg{m}
		}
		if q.Question[0].Qtype == dns.TypeAXFR {
			return []*dns.Msg{message(t, q, "SOA 1", "SOA 1")}
		}
		return []*dns.Msg{authoritative(t, q, "SOA 1")}
	}

	c := rfc2136.Config{Servers: []string{f.addr}, TSIG: rfc2136.TSIG{Name: "key", SecretFile: path}}
	for name, open := range map[string]func() (query func() error, closeClient func() error){
		"a zone's connection": func() (func() error, func() error) {
			b, err := rfc2136.New(c)
			if err != nil {
				t.Fatal(err)
			}
			return func() error {
				_, err := b.List(t.Context(), zone)
				return err
			}, b.Close
		},
		"that of all zones": func() (func() error, func() error) {
			z, err := rfc2136.NewZones(c)
			if err != nil {
				t.Fatal(err)
			}
			return func() error {
				_, err := z.SOA(t.Context(), zone)
				return err
			}, z.Close
		},
	} {
		f.key.Secret = secret
		write(secret)
		query, closeClient := open()
		if err := query(); err != nil {
			t.Fatalf("%s: %v", name, err)
		}

		write(newSecret)
		rotateAtNextQuery.Store(true)
		if err := query(); err != nil {
			t.Errorf("%s: %v", name, err)
		}
		if err := closeClient(); err != nil {
			t.Error(err)
		}
	}
}

func confirmWithEchoedSignature(q *dns.Msg) []*dns.Msg {
	m := new(dns.Msg).SetReply(q)
	m.Extra = []dns.RR{q.IsTsig()}
	return []*dns.Msg{m}
}

// For zones that accept unsecure updates, too, Active Directory repeats the signature of the request. Such a response proves nothing, so
// the zone is read instead.
func TestAnEchoedSignatureIsNotTrusted(t *testing.T) {
	t.Parallel()
	for _, lies := range []bool{false, true} {
		f := startFake(t, nil)
		f.key = rfc2136.TSIG{Name: "key", Secret: secret}
		var made atomic.Bool
		f.answer = func(q *dns.Msg) []*dns.Msg {
			switch {
			case q.Opcode == dns.OpcodeUpdate && made.Load():
				return rcode(q, dns.RcodeYXDomain) // the name exists already
			case q.Opcode == dns.OpcodeUpdate:
				made.Store(!lies) // a lying server confirms the update without making it
				return confirmWithEchoedSignature(q)
			case made.Load(): // a transfer after the update
				return []*dns.Msg{message(t, q, "SOA 2", "www 60 A 192.0.2.1", "SOA 2")}
			}
			return []*dns.Msg{message(t, q, "SOA 1", "SOA 1")}
		}
		b, err := rfc2136.New(rfc2136.Config{Servers: []string{f.addr}, TSIG: f.key})
		if err != nil {
			t.Fatal(err)
		}
		defer b.Close()
		set := backend.RRset{Key: backend.Key{Name: "www." + zone, Type: "A"}, TTL: time.Minute, Values: []string{"192.0.2.1"}}
		err = b.Apply(t.Context(), zone, []backend.Change{{New: &set}})
		if failed := err != nil; failed != lies {
			t.Errorf("a server that lies (%t): %v", lies, err)
		}
	}
}

// Changes in several messages are all made, without conflicts, although no response can be verified.
func TestManyMessagesWithEchoedSignatures(t *testing.T) {
	t.Parallel()
	f := startFake(t, nil)
	f.key = rfc2136.TSIG{Name: "key", Secret: secret}
	var mu sync.Mutex
	var stored []dns.RR
	f.answer = func(q *dns.Msg) []*dns.Msg {
		mu.Lock()
		defer mu.Unlock()
		if q.Opcode == dns.OpcodeUpdate {
			stored = append(stored, q.Ns...)
			return confirmWithEchoedSignature(q)
		}
		soa := message(t, q, fmt.Sprintf("SOA %d", len(stored)+1))
		if q.Question[0].Qtype == dns.TypeSOA {
			return []*dns.Msg{soa}
		}
		// A transfer, with one message for each of the large records.
		all := []*dns.Msg{soa}
		for _, rr := range stored {
			m := new(dns.Msg).SetReply(q)
			m.Answer = []dns.RR{rr}
			all = append(all, m)
		}
		return append(all, soa.Copy())
	}
	b, err := rfc2136.New(rfc2136.Config{Servers: []string{f.addr}, TSIG: f.key, ActiveDirectory: "windows"})
	if err != nil {
		t.Fatal(err)
	}
	defer b.Close()

	var changes []backend.Change
	for i := range 80 { // 800 kB in all, and a message has at most 64 kB
		set := backend.RRset{
			Key:    backend.Key{Name: fmt.Sprintf("t%d.%s", i, zone), Type: "TXT"},
			TTL:    time.Minute,
			Values: []string{strings.Repeat("x", 10_000)},
		}
		changes = append(changes, backend.Change{New: &set, Unit: set.Name})
	}
	if err := b.Apply(t.Context(), zone, changes); err != nil {
		t.Error(err)
	}
}

// Windows rejects messages if it has deleted their GSS context, without a signature. With a new key, it accepts the same message, unless
// it really rejects the change.
func TestAnUnsignedRejectionIsRetriedOnce(t *testing.T) {
	t.Parallel()
	for _, code := range []int{dns.RcodeRefused, dns.RcodeNotAuth} {
		for _, echoes := range []bool{false, true} {
			for _, forgotContext := range []bool{true, false} {
				t.Run(fmt.Sprintf("%s, echoed %t, forgotten %t", dns.RcodeToString[code], echoes, forgotContext), func(t *testing.T) {
					t.Parallel()
					checkUnsignedRejection(t, code, echoes, forgotContext)
				})
			}
		}
	}
}

// checkUnsignedRejection updates a server that rejects with the code: only the first update if it forgot the context, otherwise all. With
// echoes, a rejection repeats the signature of the request; without, it has none.
func checkUnsignedRejection(t *testing.T, code int, echoes, forgotContext bool) {
	f := startFake(t, nil)
	key := rfc2136.TSIG{Name: "key", Secret: secret}
	var updates atomic.Int64
	f.answer = func(q *dns.Msg) []*dns.Msg {
		f.key = key
		if q.Opcode != dns.OpcodeUpdate {
			return []*dns.Msg{message(t, q, "SOA 1", "SOA 1")}
		}
		if n := updates.Add(1); forgotContext && n > 1 {
			return rcode(q, dns.RcodeSuccess)
		}
		f.key = rfc2136.TSIG{} // the rejection is not signed
		m := rcode(q, code)
		if echoes {
			m[0].Extra = []dns.RR{q.IsTsig()}
		}
		return m
	}
	b, err := rfc2136.New(rfc2136.Config{Servers: []string{f.addr}, TSIG: key})
	if err != nil {
		t.Fatal(err)
	}
	defer b.Close()
	if _, err := b.List(t.Context(), zone); err != nil {
		t.Fatal(err)
	}
	set := backend.RRset{Key: backend.Key{Name: "www." + zone, Type: "A"}, TTL: time.Minute, Values: []string{"192.0.2.1"}}
	apply := func() (messages int64, err error) {
		before := updates.Load()
		err = b.Apply(t.Context(), zone, []backend.Change{{New: &set}})
		return updates.Load() - before, err
	}

	withRetry, err := apply()
	wantSuccess := forgotContext
	if succeeded := err == nil; succeeded != wantSuccess {
		t.Fatalf("after %d messages: %v", withRetry, err)
	}

	// If the new key has not helped, the next update is not retried with yet another key, so it takes one message less.
	withoutRetry, err := apply()
	if forgotContext {
		return
	}
	if err == nil || withoutRetry != withRetry-1 {
		t.Errorf("a refusal took %d messages, and the next one %d: want no third key for it: %v", withRetry, withoutRetry, err)
	}
}
