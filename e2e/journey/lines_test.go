package journey_test

import (
	"errors"
	"net/netip"
	"sync/atomic"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/ipcontroller/wanip"
)

// lineCheck is the health check of a line.
const lineCheck = "{tcp: 443, every: 1s, failures: 2}"

// line is an Internet connection at whose address a server passes lineCheck.
type line struct {
	*site
	network stack.IsolatedNetwork
	address string
	probes  atomic.Int64
}

// connectLine returns a line that works. No other test may use its address.
func (s *site) connectLine(network stack.IsolatedNetwork, address string) *line {
	s.Helper()
	l := &line{site: s, network: network, address: address}
	s.must(network.Add(address))
	listener := s.listen(address + ":443")
	go func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			l.probes.Add(1)
			_ = conn.Close()
		}
	}()
	return l
}

// awaitProbes waits until the line has passed its check. That takes two connections, because the first one may still be in progress.
func (l *line) awaitProbes() {
	l.Helper()
	before := l.probes.Load()
	l.eventually(func() error {
		if l.probes.Load() < before+2 {
			return errors.New("the webhook does not check " + l.address)
		}
		return nil
	})
}

// cut makes the line unreachable. It first lets it pass its check, because only such a line can be down.
func (l *line) cut() {
	l.Helper()
	l.awaitProbes()
	l.must(l.network.Remove(l.address))
}

// repair returns when the line passes its check again.
func (l *line) repair() {
	l.Helper()
	l.must(l.network.Add(l.address))
	l.awaitProbes()
}

// lineState is what ipcontroller knows about a line.
type lineState struct {
	v4          string
	prefix      string // empty: IPv6 is not managed
	lostPrefix  bool   // IPv6 is managed, but has no address
	down        string // why the line is down
	behindCGNAT bool
}

// mayReadLines lets the webhook read the ConfigMaps of reportLine.
func (s *site) mayReadLines() {
	s.Helper()
	s.allow("spokedns-webhook", `[{apiGroups: [""], resources: [configmaps], verbs: [get, list, watch]}]`)
}

// reportLine writes the ConfigMap of a line as ipcontroller does.
func (s *site) reportLine(name string, l lineState) {
	s.Helper()
	now := time.Now()
	finding := func(addr netip.Addr) wanip.Finding {
		f := wanip.Finding{Status: wanip.Verified, Addr: addr, DetectedAt: now, VerifiedAt: now, ChangedAt: now}
		if l.down != "" {
			f.Status, f.Down = wanip.Holding, l.down
		}
		return f
	}
	state := wanip.State{
		IPv4: finding(netip.MustParseAddr(l.v4)), BehindCGNAT: l.behindCGNAT,
		WrittenAt: now, Sequence: 1, Leader: wanip.Leader{Holder: "ipcontroller-0", Epoch: 1},
	}
	switch {
	case l.lostPrefix:
		state.IPv6 = wanip.Finding{Status: wanip.Holding, Mode: wanip.ModePrefixHostID}
	case l.prefix != "":
		prefix := netip.MustParsePrefix(l.prefix)
		state.IPv6 = finding(prefix.Addr().Next())
		state.IPv6.Prefix, state.IPv6.Mode = prefix, wanip.ModePrefixHostID
	}
	cm, err := wanip.Encode(state)
	s.must(err)
	cm.TypeMeta = metav1.TypeMeta{APIVersion: "v1", Kind: "ConfigMap"}
	cm.Name, cm.Namespace = name, s.ns
	s.must(s.shared.api.Apply(s.ctx, cm))
}
