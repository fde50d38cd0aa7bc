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
		desired, live string // from the objects, where serial 0 allows any; and on the server
		floor         uint32 // the lowest allowed serial
		want          string
	}{
		{name: "a new zone", desired: soa(0, 3600), want: soa(1, 3600)},
		{name: "a new zone with a serial", desired: soa(7, 3600), want: soa(7, 3600)},
		{name: "a new zone that existed before", desired: soa(0, 3600), floor: 2026112100, want: soa(2026112100, 3600)},
		{name: "unchanged", desired: soa(0, 3600), live: soa(5, 3600), want: soa(5, 3600)},
		{name: "unchanged, above the floor", desired: soa(4, 3600), live: soa(5, 3600), floor: 5, want: soa(5, 3600)},
		{
			name:    "in other case",
			desired: soa(0, 3600),
			live:    "NS1.Example.org. Hostmaster.example.org. 5 3600 600 604800 60",
			want:    "NS1.Example.org. Hostmaster.example.org. 5 3600 600 604800 60",
		},
		{name: "changed", desired: soa(0, 7200), live: soa(5, 3600), want: soa(6, 7200)},
		{name: "changed at the highest serial", desired: soa(0, 7200), live: soa(maxSerial, 3600), want: soa(1, 7200)},
		{name: "desired higher", desired: soa(10, 3600), live: soa(5, 3600), want: soa(10, 3600)},
		{name: "desired higher and changed", desired: soa(10, 7200), live: soa(5, 3600), want: soa(10, 7200)},
		{name: "desired lower", desired: soa(3, 3600), live: soa(5, 3600), want: soa(5, 3600)},
		{name: "desired lower and changed", desired: soa(3, 7200), live: soa(5, 3600), want: soa(6, 7200)},
		{name: "below the floor", desired: soa(0, 3600), live: soa(5, 3600), floor: 9, want: soa(9, 3600)},
		{name: "floor above the desired serial", desired: soa(7, 3600), live: soa(5, 3600), floor: 9, want: soa(9, 3600)},
		{name: "floor below the desired serial", desired: soa(12, 3600), live: soa(5, 3600), floor: 9, want: soa(12, 3600)},
		{name: "desired serial has wrapped around", desired: soa(5, 3600), live: soa(maxSerial-3, 3600), want: soa(5, 3600)},
		{name: "live serial has wrapped around", desired: soa(maxSerial-3, 3600), live: soa(5, 3600), want: soa(5, 3600)},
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
		desired := soa(serial.Draw(t, "desired"), refresh.Draw(t, "refresh"))
		live := soa(serial.Draw(t, "live"), refresh.Draw(t, "live refresh"))
		floor := serial.Draw(t, "floor")
		got, err := content.SOA(desired, live, floor)
		if err != nil {
			t.Fatal(err)
		}
		desiredSOA, liveSOA, gotSOA := parse(t, desired), parse(t, live), parse(t, got)
		raisesSerial := rfc2136.Newer(gotSOA.Serial, liveSOA.Serial) && gotSOA.Serial != 0
		if got != live && !raisesSerial {
			t.Errorf("%q after %q: servers would not accept it", got, live)
		}
		if !gotSOA.Same(desiredSOA) {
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

func TestTheMailboxOfAnSOABecomesAnEmailAddress(t *testing.T) {
	for mailbox, want := range map[string]string{
		"hostmaster.example.org.": "hostmaster@example.org", `first\046last.example.org`: "first.last@example.org",
		"root": "root", "a!b.example.org": "a!b.example.org",
	} {
		if got := content.Email(mailbox); got != want {
			t.Errorf("%s: got %q, want %q", mailbox, got, want)
		}
	}
}
