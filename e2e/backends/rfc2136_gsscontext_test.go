package backends_test

import (
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"sync"
	"testing"

	"github.com/miekg/dns"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/rfc2136"
)

// windowsProxy is a proxy for BIND that forgets GSS contexts as Windows does. It refuses an update that is signed with a forgotten context,
// and copies the request's signature into the response.
type windowsProxy struct {
	addr string

	mu         sync.Mutex
	maxUpdates int            // number of updates after which a context is forgotten
	updates    map[string]int // the updates that each context has signed
	refused    int            // updates that were refused
}

func startWindowsProxy(t *testing.T, server string, maxUpdates int) *windowsProxy {
	t.Helper()
	w := &windowsProxy{maxUpdates: maxUpdates, updates: map[string]int{}}
	w.addr = stack.Accept(t, func(client net.Conn) { w.serve(client, server) })
	return w
}

func (w *windowsProxy) serve(client net.Conn, server string) {
	defer client.Close()
	upstream, err := net.Dial("tcp", server)
	if err != nil {
		return
	}
	defer upstream.Close()
	go func() {
		_, _ = io.Copy(client, upstream)
		_ = client.Close()
	}()

	for {
		var size [2]byte // over TCP, each DNS message follows its length
		if _, err := io.ReadFull(client, size[:]); err != nil {
			return
		}
		msg := make([]byte, binary.BigEndian.Uint16(size[:]))
		if _, err := io.ReadFull(client, msg); err != nil {
			return
		}
		to := upstream
		if refusal := w.refuse(msg); refusal != nil {
			to = client
			msg = refusal
		}
		length := binary.BigEndian.AppendUint16(nil, uint16(len(msg)))
		if _, err := to.Write(append(length, msg...)); err != nil {
			return
		}
	}
}

// refuse returns the response to an update with a forgotten context, or nil if the message must be forwarded.
func (w *windowsProxy) refuse(msg []byte) []byte {
	var q dns.Msg
	if q.Unpack(msg) != nil || q.Opcode != dns.OpcodeUpdate || q.IsTsig() == nil {
		return nil
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	name := q.IsTsig().Hdr.Name
	w.updates[name]++
	if w.updates[name] <= w.maxUpdates {
		return nil
	}
	w.refused++
	m := new(dns.Msg).SetRcode(&q, dns.RcodeRefused)
	m.Extra = []dns.RR{q.IsTsig()}
	answer, err := m.Pack()
	if err != nil {
		return nil
	}
	return answer
}

// counts are how many contexts signed updates, and how many updates were refused.
func (w *windowsProxy) counts() (contexts, refused int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return len(w.updates), w.refused
}

func TestActiveDirectoryForgottenContextIsReplaced(t *testing.T) {
	t.Parallel()
	k := startKerberos(t, stack.KerberosConfig{})
	n, _ := startBIND(t, stack.NamedConfig{
		Kerberos:    k,
		ZoneOptions: fmt.Sprintf("update-policy { grant %s zonesub ANY; }; allow-transfer { any; };", k.Principal()),
	})
	open := func(maxUpdates int) (*windowsProxy, *rfc2136.Backend) {
		w := startWindowsProxy(t, n.Addr, maxUpdates)
		s := &dnsServer{addr: w.addr}
		return w, s.open(t, rfc2136.Config{ActiveDirectory: "windows", GSSTSIG: userOf(k)})
	}

	w, b := open(1) // each context is forgotten after one update
	for i := range 2 {
		mustList(t, b, i)
		set := addressOf(i, "192.0.2.1")
		mustApply(t, b, backend.Change{New: &set})
	}
	if contexts, refused := w.counts(); contexts != 2 || refused != 1 {
		t.Errorf("%d contexts, and %d refused updates: want another context as soon as one is refused", contexts, refused)
	}

	// REFUSED can also be a real denial, so the backend tries only one new context.
	w, b = open(0) // every update is refused
	held := mustList(t, b, 2)
	requireFailure(t, b.Apply(t.Context(), faultZone, []backend.Change{{Old: &held[0]}}), backend.Denied, "REFUSED", k.Principal())
	if contexts, _ := w.counts(); contexts != 2 {
		t.Errorf("%d contexts for what is refused, want 2", contexts)
	}
	mustList(t, b, 2)
}
