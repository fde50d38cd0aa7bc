package wanip_test

import (
	"encoding/json"
	"maps"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/spokedns/spokedns/ipcontroller/wanip"
)

// Readers that do not know Down compute the checksum over the keys that they know, and decode the votes alone.
func TestDownNeedsNoKeyOfItsOwn(t *testing.T) {
	s := example()
	up := encoded(t, s)
	s.IPv4.Down = "no link"
	down := encoded(t, s)
	keys := func(cm *corev1.ConfigMap) []string {
		return append(slices.Sorted(maps.Keys(cm.Data)), slices.Sorted(maps.Keys(cm.Annotations))...)
	}
	if !slices.Equal(keys(up), keys(down)) {
		t.Errorf("keys %v, want %v", keys(down), keys(up))
	}
	var votes wanip.Votes
	if err := json.Unmarshal([]byte(down.Data["ipv4_sources"]), &votes); err != nil || votes.Agree != s.IPv4.Votes.Agree {
		t.Errorf("votes %+v, %v", votes, err)
	}
	if got, err := wanip.Decode(down); err != nil || got.IPv4.Down != "no link" || got.IPv6.Down != "" {
		t.Errorf("got %+v, %v", got, err)
	}
}

func TestDownIsWrittenAtOnceAndKeepsAddressAndPrefix(t *testing.T) {
	stored := example()
	stored.IPv6.Status = wanip.Holding
	for _, down := range []string{"no link", ""} {
		found, err := stored.IPv6.After(wanip.Report{Family: wanip.IPv6, Status: wanip.Holding, Down: down})
		if err != nil || found.Down != down || found.Addr != example().IPv6.Addr || found.Prefix != example().IPv6.Prefix {
			t.Fatalf("got %+v, %v", found, err)
		}
		findings := map[wanip.Family]wanip.Finding{wanip.IPv4: stored.IPv4, wanip.IPv6: found}
		next := wanip.Next(stored, findings, stored.BehindCGNAT, stored.Leader, stored.WrittenAt)
		if why := wanip.Due(stored, next); why != "down" {
			t.Errorf("%q: due because of %q", down, why)
		}
		stored = next
	}
}

func TestReaderAnnouncesTheStateOfTheLine(t *testing.T) {
	withDefaultReader(t, func(t *testing.T, s *site) {
		s.publish(v4)
		for _, tt := range []struct {
			down  string
			cgnat bool
		}{{"no link", false}, {"", false}, {"", true}, {"no link", true}} {
			synctest.Wait()
			before := s.changes.Load()
			s.published.Sequence++
			s.published.IPv4.Down, s.published.BehindCGNAT = tt.down, tt.cgnat
			s.store()
			synctest.Wait()
			got := s.Snapshot(time.Now()).State
			if n := s.changes.Load() - before; n != 1 || got.IPv4.Down != tt.down || got.BehindCGNAT != tt.cgnat {
				t.Errorf("%+v: %d calls, and %+v", tt, n, got)
			}
		}

		s.edit(name, func(cm *corev1.ConfigMap) { cm.Data["ipv4_sources"] = "{}" })
		synctest.Wait()
		if got := s.Snapshot(time.Now()); got.Problem == "" || got.State.IPv4.Down == "" || !got.State.BehindCGNAT {
			t.Errorf("after a manual edit: %+v", got)
		}
	})
}
