package wanip_test

import (
	"net/netip"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"

	"github.com/spokedns/spokedns/ipcontroller/wanip"
)

// The ConfigMap of ESDDNS is valid while it is not stale and has a public address. A ConfigMap of the ipcontroller is read as usual.
func TestDecodePlain(t *testing.T) {
	for name, c := range map[string]struct{ ip, at, wantProblem string }{
		"as Python writes it":  {"8.8.8.8", noon.Format("2006-01-02T15:04:05.000000"), ""},
		"with a zone":          {"8.8.8.8", noon.Format("2006-01-02T15:04:05Z"), ""},
		"stale":                {"8.8.8.8", noon.Add(-wanip.StaleAfter - time.Second).Format("2006-01-02T15:04:05"), "stale"},
		"of tomorrow":          {"8.8.8.8", noon.AddDate(0, 0, 1).Format("2006-01-02T15:04:05"), "in the future"},
		"private":              {"10.0.0.1", noon.Format("2006-01-02T15:04:05"), "private"},
		"IPv6":                 {"2a00::1", noon.Format("2006-01-02T15:04:05"), "no IPv4 address"},
		"no address":           {"None", noon.Format("2006-01-02T15:04:05"), `current_ip: "None": must be an address`},
		"no time":              {"8.8.8.8", "", `detected_at: "": must be a time`},
		"nothing but a number": {"8.8.8.8", "1763632800", "must be a time"},
	} {
		// The error is also in the State, where it is checked.
		s, _ := wanip.DecodePlain(&corev1.ConfigMap{Data: map[string]string{"current_ip": c.ip, "detected_at": c.at, "timestamp": "now"}})
		v4, v6 := s.At(noon)
		var asExpected bool
		if c.wantProblem == "" {
			asExpected = v4.Addr == netip.MustParseAddr(c.ip) && v6.Kind == wanip.Absent
		} else {
			asExpected = v4.Kind == wanip.Unknown && strings.Contains(v4.Why, c.wantProblem)
		}
		if !asExpected {
			t.Errorf("%s: %+v and %+v, want %q", name, v4, v6, c.wantProblem)
		}
	}

	ours := encoded(t, example())
	s, err := wanip.DecodePlain(ours)
	if diff := cmp.Diff(example(), s, equal()); err != nil || diff != "" {
		t.Errorf("the ipcontroller's: %v\n%s", err, diff)
	}
	ours.Data["current_ip"] = "9.9.9.9"
	if _, err := wanip.DecodePlain(ours); err == nil || !strings.Contains(err.Error(), "edited by hand") {
		t.Errorf("edited by hand: %v", err)
	}
	if _, err := wanip.DecodePlain(nil); err == nil {
		t.Error("a nil ConfigMap was accepted")
	}
}

// A Reader accepts the ConfigMap of ESDDNS only if ReaderConfig.Plain is set.
func TestReaderOfAPlainConfigMap(t *testing.T) {
	for _, plain := range []bool{false, true} {
		configure := func(c *wanip.ReaderConfig) {
			c.Name = "esddns-wan-ip"
			c.Plain = plain
		}
		withReader(t, configure, nil, func(t *testing.T, s *site) {
			now := time.Now()
			detectedAt := now.UTC().Format("2006-01-02T15:04:05.000000")
			s.put("esddns-wan-ip", &corev1.ConfigMap{Data: map[string]string{"current_ip": "8.8.8.8", "detected_at": detectedAt}})
			synctest.Wait()
			got := s.Snapshot(now)
			accepted := got.IPv4.Addr == netip.MustParseAddr("8.8.8.8")
			if wantAccepted := plain; accepted != wantAccepted {
				t.Errorf("plain %t: %+v", plain, got)
			}
		})
	}
}
