package wanip_test

import (
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/spokedns/spokedns/ipcontroller/wanip"
)

// The Writer creates a deleted ConfigMap again with its addresses and history, with or without reports. Sequence counts the writes, and
// History has one entry for each of the two addresses.
func TestDeletedConfigMapIsRestored(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := newAPIServer()
		const epoch = 0
		w := claimed(t, a, epoch)
		write(t, w, quorum(v4), quorum(v6))
		a.remove(name)
		if _, err := w.Write(t.Context()); err != nil {
			t.Fatal(err)
		}
		s := storedState(t, a)
		hasBothAddresses := s.IPv4.Addr == v4 && s.IPv6.Addr == v6 && len(s.History) == 2
		if !hasBothAddresses || s.Sequence != 3 { // the claim, the addresses, and the repair
			t.Errorf("after a Write without reports, the ConfigMap has %+v", s)
		}

		a.remove(name) // the next write detects this
		time.Sleep(wanip.Heartbeat)
		if changes := write(t, w, canary(v4)); len(changes) != 0 {
			t.Errorf("changes %+v", changes)
		}
		if s := storedState(t, a); s.IPv4.Addr != v4 || s.Sequence != 4 || len(s.History) != 2 {
			t.Errorf("with the next heartbeat the ConfigMap has %+v", s)
		}
	})
}

// A Write without reports reverts every manual edit with a single write. That repair does not count as a change of an address.
func TestEditedConfigMapIsRepaired(t *testing.T) {
	for label, edit := range map[string]func(*corev1.ConfigMap){
		"another address":  func(cm *corev1.ConfigMap) { cm.Data["ipv4"], cm.Data["current_ip"] = "9.9.9.9", "9.9.9.9" },
		"emptied":          func(cm *corev1.ConfigMap) { cm.Data, cm.Annotations = nil, nil },
		"a higher epoch":   func(cm *corev1.ConfigMap) { cm.Annotations["wan.spokedns.io/epoch"] = "999" },
		"no annotations":   func(cm *corev1.ConfigMap) { cm.Annotations = nil },
		"a family cut out": func(cm *corev1.ConfigMap) { delete(cm.Data, "ipv6") },
		"one family garbage, with a checksum": func(cm *corev1.ConfigMap) {
			cm.Data["ipv4"], cm.Data["current_ip"] = "10.0.0.1", "10.0.0.1"
			rehash(cm)
		},
	} {
		t.Run(label, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				a := newAPIServer()
				const epoch = 5
				w := claimed(t, a, epoch)
				write(t, w, quorum(v4), quorum(v6))
				a.edit(name, edit)
				if changes, err := w.Write(t.Context()); err != nil || len(changes) != 0 {
					t.Fatalf("changes %+v, %v", changes, err)
				}
				s := storedState(t, a)
				hasBothAddresses := s.IPv4.Addr == v4 && s.IPv6.Addr == v6 && len(s.History) == 2
				isOwnThirdWrite := s.Epoch == epoch && s.Sequence == 3
				if !hasBothAddresses || !isOwnThirdWrite {
					t.Errorf("the ConfigMap has %+v", s)
				}
				if changes := write(t, w); len(changes) != 0 {
					t.Errorf("changes %+v", changes)
				}
			})
		})
	}
}

// A new leader does not know the ConfigMap before a manual edit, and must not use the edited values.
func TestClaimDiscardsAManualEdit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := newAPIServer()
		const epoch = 5
		write(t, claimed(t, a, epoch), quorum(v4), quorum(v6))
		a.edit(name, func(cm *corev1.ConfigMap) {
			cm.Data["ipv4"] = "9.9.9.9"
			cm.Data["current_ip"] = "9.9.9.9"
			cm.Annotations["wan.spokedns.io/epoch"] = "999"
		})

		w := claimed(t, a, epoch+1)
		s := storedState(t, a)
		if ipv4, _ := s.At(time.Now()); ipv4.Kind != wanip.Unknown || s.Sequence != 3 { // the first claim, the addresses, and the second claim
			t.Errorf("IPv4 is %v in %+v", ipv4, s)
		}
		write(t, w, quorum(v4), quorum(v6))
		if ipv4, ipv6 := storedState(t, a).At(time.Now()); ipv4.Addr != v4 || ipv6.Addr != v6 {
			t.Errorf("IPv4 is %v, IPv6 %v", ipv4, ipv6)
		}
	})
}
