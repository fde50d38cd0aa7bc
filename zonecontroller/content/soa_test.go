package content_test

import (
	"fmt"
	"testing"

	"pgregory.net/rapid"

	"github.com/spokedns/spokedns/webhook/backend/rfc2136"
	"github.com/spokedns/spokedns/zonecontroller/content"
)

func soa(serial uint32, refresh int) string {
	return fmt.Sprintf("ns1.example.org. hostmaster.example.org. %d %d 600 604800 60", serial, refresh)
}

func TestSerialRisesOnlyWhenNecessary(t *testing.T) {
	t.Parallel()
	const maxSerial = 1<<32 - 1
	for _, c := range []struct {
		name          string
		desired, live string
		floor         uint32
		want          string
	}{
		{"a new zone", soa(0, 3600), "", 0, soa(1, 3600)},
		{"a new zone with a serial", soa(7, 3600), "", 0, soa(7, 3600)},
		{"a new zone that existed before", soa(0, 3600), "", 2026112100, soa(2026112100, 3600)},
		{"unchanged", soa(0, 3600), soa(5, 3600), 0, soa(5, 3600)},
		{"unchanged, above the floor", soa(4, 3600), soa(5, 3600), 5, soa(5, 3600)},
		{"in other case", soa(0, 3600), "NS1.Example.org. Hostmaster.example.org. 5 3600 600 604800 60", 0,
			"NS1.Example.org. Hostmaster.example.org. 5 3600 600 604800 60"},
		{"changed", soa(0, 7200), soa(5, 3600), 0, soa(6, 7200)},
		{"changed at the highest serial", soa(0, 7200), soa(maxSerial, 3600), 0, soa(1, 7200)},
		{"desired higher", soa(10, 3600), soa(5, 3600), 0, soa(10, 3600)},
		{"desired higher and changed", soa(10, 7200), soa(5, 3600), 0, soa(10, 7200)},
		{"desired lower", soa(3, 3600), soa(5, 3600), 0, soa(5, 3600)},
		{"desired lower and changed", soa(3, 7200), soa(5, 3600), 0, soa(6, 7200)},
		{"below the floor", soa(0, 3600), soa(5, 3600), 9, soa(9, 3600)},
		{"floor above the desired serial", soa(7, 3600), soa(5, 3600), 9, soa(9, 3600)},
		{"floor below the desired serial", soa(12, 3600), soa(5, 3600), 9, soa(12, 3600)},
		{"desired serial has wrapped around", soa(5, 3600), soa(maxSerial-3, 3600), 0, soa(5, 3600)},
		{"live serial has wrapped around", soa(maxSerial-3, 3600), soa(5, 3600), 0, soa(5, 3600)},
	} {
		got, err := content.SOA(c.desired, c.live, c.floor)
		if err != nil || got != c.want {
			t.Errorf("%s: %q, %v; want %q", c.name, got, err, c.want)
		}
	}
	for _, bad := range []string{"x", "a. b. x 2 3 4 5", "a. b. 4294967296 2 3 4 5"} {
		if got, err := content.SOA(bad, "", 0); err == nil {
			t.Errorf("%q is accepted as %q", bad, got)
		}
		if got, err := content.SOA(soa(0, 1), bad, 0); err == nil {
			t.Errorf("%q is accepted as live and becomes %q", bad, got)
		}
	}
}

// TestNewSOAIsAcceptedAndStable checks that servers accept the new SOA, that secondaries transfer it, and that a second call
// returns the same.
func TestNewSOAIsAcceptedAndStable(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		serial := rapid.Uint32()
		refresh := rapid.IntRange(1, 3)
		desired, live := soa(serial.Draw(t, "desired"), refresh.Draw(t, "refresh")), soa(serial.Draw(t, "live"), refresh.Draw(t, "live refresh"))
		floor := serial.Draw(t, "floor")
		got, err := content.SOA(desired, live, floor)
		if err != nil {
			t.Fatal(err)
		}
		w, l, g := parse(t, desired), parse(t, live), parse(t, got)
		if got != live && (!rfc2136.Newer(g.Serial, l.Serial) || g.Serial == 0) {
			t.Errorf("%q after %q: servers would not accept it", got, live)
		}
		if !g.Same(w) {
			t.Errorf("%q is not what is desired, %q", got, desired)
		}
		if again, err := content.SOA(desired, got, floor); err != nil || again != got {
			t.Errorf("%q becomes %q, and that %q (%v)", live, got, again, err)
		}
	})
}

func parse(t *rapid.T, value string) rfc2136.SOA {
	s, err := rfc2136.ParseSOA(value)
	if err != nil {
		t.Fatal(err)
	}
	return s
}
