package wanip_test

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"maps"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"

	"github.com/spokedns/spokedns/ipcontroller/wanip"
)

// rehash sets the checksum of a changed ConfigMap. It computes it according to the documentation, independently of the package.
func rehash(cm *corev1.ConfigMap) {
	covered := map[string]string{}
	for k, v := range cm.Data {
		ofFamily := strings.HasPrefix(k, "ipv4_") || strings.HasPrefix(k, "ipv6_") || k == "ipv4" || k == "ipv6"
		ofESDDNS := k == "current_ip" || k == "timestamp" || k == "detected_at"
		if ofFamily || ofESDDNS || k == "sequence" || k == "history" {
			covered[k] = v
		}
	}
	for k, v := range cm.Annotations {
		if strings.HasPrefix(k, "wan.spokedns.io/") && k != "wan.spokedns.io/sha256" {
			covered[k] = v
		}
	}
	text, _ := json.Marshal(covered)
	sum := sha256.Sum256(text)
	cm.Annotations["wan.spokedns.io/sha256"] = hex.EncodeToString(sum[:])
}

func TestDecodeRejectsInvalidConfigMaps(t *testing.T) {
	const prefix = "wan.spokedns.io/"
	for want, corrupt := range map[string]func(*corev1.ConfigMap){
		"annotation wan.spokedns.io/schema is missing": func(cm *corev1.ConfigMap) { delete(cm.Annotations, prefix+"schema") },
		`schema: "2": must be "1"`:                     func(cm *corev1.ConfigMap) { cm.Annotations[prefix+"schema"] = "2" },
		"annotation wan.spokedns.io/sha256 is missing": func(cm *corev1.ConfigMap) { delete(cm.Annotations, prefix+"sha256") },
		// These three have the same error, cut at different places because keys must differ.
		"edited by hand: it does not match its checksum":      func(cm *corev1.ConfigMap) { cm.Data["ipv4"] = "9.9.9.9" },
		"edited by hand: it does not match its checksum in":   func(cm *corev1.ConfigMap) { delete(cm.Data, "ipv6_status") },
		"edited by hand: it does not match its checksum in a": func(cm *corev1.ConfigMap) { cm.Data = nil },
		`epoch: "x": must be a whole number`: func(cm *corev1.ConfigMap) {
			cm.Annotations[prefix+"epoch"] = "x"
			rehash(cm)
		},
		`epoch: "-1": must be a whole number`: func(cm *corev1.ConfigMap) {
			cm.Annotations[prefix+"epoch"] = "-1"
			rehash(cm)
		},
		`sequence: "9999999999999999999999": must be`: func(cm *corev1.ConfigMap) {
			cm.Data["sequence"] = strings.Repeat("9", 22)
			rehash(cm)
		},
		"sequence: 0: must be 1 or more": func(cm *corev1.ConfigMap) {
			cm.Data["sequence"] = "0"
			rehash(cm)
		},
		"timestamp is missing": func(cm *corev1.ConfigMap) {
			delete(cm.Data, "timestamp")
			rehash(cm)
		},
		`timestamp: "2026-11-21T12:00:01+01:00": must be a time`: func(cm *corev1.ConfigMap) {
			cm.Data["timestamp"] = "2026-11-21T12:00:01+01:00"
			rehash(cm)
		},
		"history: invalid character": func(cm *corev1.ConfigMap) {
			cm.Data["history"] = "<html>"
			rehash(cm)
		},
		"history: change 0: must have rising sequences and addresses of their families": func(cm *corev1.ConfigMap) {
			cm.Data["history"] = `[{"sequence":1}]`
			rehash(cm)
		},
		"history: change 1: must have rising sequences and addresses of their families": func(cm *corev1.ConfigMap) {
			cm.Data["history"] = `[{"sequence":2,"family":"ipv4","ip":"8.8.8.8"},{"sequence":1,"family":"ipv4","ip":"8.8.4.4"}]`
			rehash(cm)
		},
		`family "ipv5": must be ipv4 or ipv6`: func(cm *corev1.ConfigMap) {
			cm.Data["history"] = `[{"family":"ipv5"}]`
			rehash(cm)
		},
		"33 changes: must be at most 32": func(cm *corev1.ConfigMap) {
			cm.Data["history"] = "[" + strings.Repeat(`{"family":"ipv4","ip":"8.8.8.8"},`, 32) + `{"family":"ipv4","ip":"8.8.8.8"}]`
			rehash(cm)
		},
	} {
		cm := encoded(t, example())
		corrupt(cm)
		s, err := wanip.Decode(cm)
		if err == nil || !strings.HasPrefix(err.Error(), "wanip: decode: ") || !strings.Contains(err.Error(), want) {
			t.Errorf("Decode = %v, want %q", err, want)
			continue
		}
		for _, f := range wanip.Families() {
			if s.Of(f).Addr.IsValid() || !strings.Contains(s.Of(f).Problem, want) {
				t.Errorf("%v with %q: %+v", f, want, s.Of(f))
			}
		}
		ipv4, ipv6 := s.At(noon)
		if ipv4.Kind != wanip.Unknown || ipv6.Kind != wanip.Unknown {
			t.Errorf("with %q IPv4 is %v, IPv6 %v; want both unknown", want, ipv4, ipv6)
		}
	}

	for name, cm := range map[string]*corev1.ConfigMap{
		"nil": nil, "empty": {}, "from ESDDNS": {Data: map[string]string{"current_ip": "8.8.8.8"}},
	} {
		if s, err := wanip.Decode(cm); err == nil || s.IPv4.Problem == "" || s.IPv6.Problem == "" {
			t.Errorf("%s: %v, %+v", name, err, s)
		}
	}
}

func TestInvalidFamilyDoesNotAffectTheOther(t *testing.T) {
	set := func(key, value string) func(map[string]string) {
		return func(data map[string]string) { data[key] = value }
	}
	// The IPv4 address and its time are stored twice. setBoth changes both keys, so that they do not contradict each other.
	setBoth := func(key, duplicateKey, value string) func(map[string]string) {
		return func(data map[string]string) { data[key], data[duplicateKey] = value, value }
	}
	remove := func(key string) func(map[string]string) {
		return func(data map[string]string) { delete(data, key) }
	}
	for _, row := range []struct {
		family  wanip.Family
		corrupt func(map[string]string)
		want    string
	}{
		{wanip.IPv4, setBoth("ipv4", "current_ip", "10.1.2.3"), "ipv4: 10.1.2.3 is private (RFC 1918)"},
		{wanip.IPv4, setBoth("ipv4", "current_ip", "100.64.3.4"), "carrier-grade NAT"},
		{wanip.IPv4, setBoth("ipv4", "current_ip", ""), `ipv4: "": must be an address`},
		{wanip.IPv4, set("ipv4", "<html>503</html>"), `ipv4: "<html>503</html>": must be an address`},
		{wanip.IPv4, set("ipv4", "8.9.10.11,8.8.8.8"), "must be an address"},
		{wanip.IPv4, set("ipv4", "8.9.10.011"), "must be an address"},
		{wanip.IPv4, setBoth("ipv4", "current_ip", "2a00::1"), "ipv4: 2a00::1 is no IPv4 address"},
		{wanip.IPv4, setBoth("ipv4", "current_ip", "::ffff:8.8.8.8"), "is no IPv4 address"},
		{wanip.IPv4, set("current_ip", "9.9.9.9"), "current_ip and detected_at contradict"},
		{wanip.IPv4, set("detected_at", "2026-11-21T12:00:01Z"), "current_ip and detected_at contradict"},
		{wanip.IPv4, remove("current_ip"), "contradict"},
		{wanip.IPv4, setBoth("ipv4_detected_at", "detected_at", "yesterday"), `ipv4_detected_at: "yesterday": must be a time in UTC`},
		{wanip.IPv4, set("ipv4_verified_at", "2026-11-21 12:00:00"), "ipv4_verified_at"},
		{wanip.IPv4, set("ipv4_changed_at", ""), `ipv4_changed_at: "": must be a time`},
		{wanip.IPv4, remove("ipv4_changed_at"), "ipv4_changed_at is missing"},
		{wanip.IPv4, remove("ipv4_status"), "ipv4_status is missing"},
		{wanip.IPv4, set("ipv4_status", "verified"), `ipv4_status: "verified": must be Verified`},
		{wanip.IPv4, set("ipv4_sources", "{"), "ipv4_sources: unexpected end of JSON"},
		{wanip.IPv4, set("ipv4_sources", `{"sources":[{"rtt":"fast"}]}`), "rtt: "},
		{wanip.IPv6, set("ipv6", "8.8.8.8"), "ipv6: 8.8.8.8 is no IPv6 address"},
		{wanip.IPv6, set("ipv6", "fd00::1"), "unique local (RFC 4193)"},
		{wanip.IPv6, set("ipv6", "fe80::1%eth0"), "has a zone"},
		{wanip.IPv6, remove("ipv6"), "ipv6 is missing"},
		{wanip.IPv6, set("ipv6_prefix", "2a00::/129"), "must be a prefix"},
		{wanip.IPv6, set("ipv6_prefix", "2a01::/64"), "does not contain"},
	} {
		cm := encoded(t, example())
		row.corrupt(cm.Data)
		rehash(cm)
		s, err := wanip.Decode(cm)
		if err != nil {
			t.Errorf("%s: %v", row.want, err)
			continue
		}

		broken := s.Of(row.family)
		onlyProblem := wanip.Finding{Problem: broken.Problem} // all other fields must be zero
		if diff := cmp.Diff(onlyProblem, broken, equal()); diff != "" || !strings.Contains(broken.Problem, row.want) {
			t.Errorf("%v with %q: %q %s", row.family, row.want, broken.Problem, diff)
		}

		other := wanip.IPv4
		if row.family == wanip.IPv4 {
			other = wanip.IPv6
		}
		if diff := cmp.Diff(example().Of(other), s.Of(other), equal()); diff != "" {
			t.Errorf("%v with %q: %s", other, row.want, diff)
		}
	}
}

// FuzzDecode overwrites two keys or annotations of a valid ConfigMap, with or without updating its checksum.
// It checks that all valid addresses are public, not stale, and belong to their family.
func FuzzDecode(f *testing.F) {
	const newChecksum, oldChecksum = true, false
	cm := encoded(f, example())
	for k, v := range cm.Data {
		f.Add(k, v, "ipv4", "10.0.0.1", newChecksum)
		f.Add(k, "", k, v, newChecksum)
	}
	for k, v := range cm.Annotations {
		f.Add(k, v+"0", "current_ip", "8.8.8.8", oldChecksum)
	}

	f.Fuzz(func(t *testing.T, key1, value1, key2, value2 string, withChecksum bool) {
		cm := encoded(t, example())
		original := maps.Clone(cm.Data)
		set := func(key, value string) {
			if isAnnotation := strings.Contains(key, "/"); isAnnotation {
				cm.Annotations[key] = value
			} else {
				cm.Data[key] = value
			}
		}
		set(key1, value1)
		set(key2, value2)
		if withChecksum {
			rehash(cm)
		}

		s, err := wanip.Decode(cm)
		ipv4, ipv6 := s.At(noon)
		bothUnknown := ipv4.Kind == wanip.Unknown && ipv6.Kind == wanip.Unknown
		if err != nil && !bothUnknown {
			t.Fatalf("%v, and yet IPv4 is %v, IPv6 %v", err, ipv4, ipv6)
		}
		for family, r := range map[wanip.Family]wanip.Reading{wanip.IPv4: ipv4, wanip.IPv6: ipv6} {
			text := cm.Data[family.String()]
			if !withChecksum && err == nil && text != original[family.String()] {
				t.Fatalf("%v was changed without a checksum, and read", family)
			}
			checkReadingMatchesData(t, r, family, cm.Data)
		}
		if err == nil && s.IPv4.Problem == "" && s.IPv6.Problem == "" {
			checkStateSurvivesEncoding(t, s)
		}
	})
}

// checkReadingMatchesData stops the test unless the data of a ConfigMap justifies the Reading of a family at noon.
func checkReadingMatchesData(t *testing.T, r wanip.Reading, family wanip.Family, data map[string]string) {
	t.Helper()
	text := data[family.String()]
	switch r.Kind {
	case wanip.Known:
		a, err := netip.ParseAddr(text)
		if err != nil || a != r.Addr || wanip.Public(a) != nil || wanip.FamilyOf(a) != family {
			t.Fatalf("%q was read as %v", text, r)
		}
		at, err := time.Parse(time.RFC3339, data[family.String()+"_detected_at"])
		if err != nil || noon.Sub(at) > wanip.StaleAfter || at.Sub(noon) > wanip.Skew {
			t.Fatalf("%v was read at %v", at, noon)
		}
	case wanip.Absent:
		if text != "" {
			t.Fatalf("%q was read as %v", text, r)
		}
	case wanip.Unknown:
		if r.Why == "" || r.Addr.IsValid() {
			t.Fatalf("unknown without a reason: %+v", r)
		}
	}
}

func checkStateSurvivesEncoding(t *testing.T, s wanip.State) {
	t.Helper()
	again, err := wanip.Encode(s)
	if err != nil {
		t.Fatalf("the decoded State cannot be encoded: %v", err)
	}
	back, err := wanip.Decode(again)
	if diff := cmp.Diff(s, back, equal()); err != nil || diff != "" {
		t.Fatalf("read, written and read: %v %s", err, diff)
	}
}
