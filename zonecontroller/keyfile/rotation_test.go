package keyfile_test

import (
	"strings"
	"testing"
	"time"

	"github.com/spokedns/spokedns/zonecontroller/keyfile"
)

// awaitsNothing reports whether a step is due that changes the Secret at once.
func awaitsNothing(turn *keyfile.Turn) bool { return turn != nil && turn.Await == (keyfile.Key{}) }

// awaitsAcceptance reports whether a step is due that switches to a key when all servers accept it.
func awaitsAcceptance(turn *keyfile.Turn, key string) bool {
	return turn != nil && turn.Await.Name == key && turn.Changes && !turn.Refused
}

// awaitsRejection reports whether a step is due that waits until all servers reject a key.
func awaitsRejection(turn *keyfile.Turn, key string) bool {
	return turn != nil && turn.Await.Name == key && turn.Refused
}

// TestRotationReplacesTheKeyInSteps checks all steps of a rotation.
func TestRotationReplacesTheKeyInSteps(t *testing.T) {
	now := time.Date(2026, 12, 20, 18, 0, 0, 0, time.UTC)
	const maxKeyAge, untilClientsSwitch = time.Hour, time.Minute
	ages := keyfile.Ages{Since: now, Now: now, Longest: maxKeyAge, Heard: untilClientsSwitch}
	data := map[string][]byte{"name": []byte("rndc"), "secret": []byte("c2VjcmV0"), "control.conf": []byte(controlsFile)}
	// step advances the clock, and applies the step of the rotation to the Secret's data. It returns nil if no step is due.
	step := func(after time.Duration) *keyfile.Turn {
		t.Helper()
		ages.Now = ages.Now.Add(after)
		turn, err := keyfile.Rotate(data, ages)
		if err != nil {
			t.Fatal(err)
		}
		if turn != nil {
			data = turn.Data
		}
		return turn
	}

	// The next key is added.
	if turn := step(59 * time.Minute); turn != nil {
		t.Fatalf("too early: %+v", turn)
	}
	if turn := step(time.Minute); !awaitsNothing(turn) || data["next"] == nil || string(data["name"]) != "rndc" {
		t.Fatalf("want the next key in the Secret: %+v", turn)
	}

	// It becomes the current key.
	turn := step(time.Second)
	if !awaitsAcceptance(turn, "rndc-20261220190000") || turn.Used.Name != "rndc" {
		t.Fatalf("want the next key to become the current one when servers accept it: %+v", turn)
	}
	if key, err := keyfile.Parse(data); err != nil || key != turn.Await || !strings.Contains(string(data["control.conf"]), `"rndc";`) {
		t.Fatalf("%v: the key is %+v, and servers must still accept the previous one: %s", err, key, data["control.conf"])
	}

	// The previous key is removed.
	ages.Since = ages.Now // the current key has just been set
	if turn := step(59 * time.Second); turn != nil {
		t.Fatalf("too early to remove the previous key: %+v", turn)
	}
	if turn := step(time.Second); !awaitsNothing(turn) || strings.Contains(string(data["control.conf"]), `"rndc"`) {
		t.Fatalf("want the previous key removed from the servers: %+v", turn)
	}
	const remainingEntries = 2 // key and control.conf
	if turn := step(time.Second); !awaitsRejection(turn, "rndc") || len(data) != remainingEntries {
		t.Fatalf("want the previous key removed from the Secret when servers reject it: %+v", turn)
	}

	// The next rotation begins an hour later.
	if turn := step(time.Minute); turn != nil {
		t.Fatalf("want no further step: %+v", turn)
	}
	step(time.Hour)
	if !strings.Contains(string(data["next"]), `"rndc-20261220200`) {
		t.Errorf("the next one is named %s", data["next"])
	}
}

// TestRotationRejectsInvalidSecrets checks that invalid data causes an error without secrets.
func TestRotationRejectsInvalidSecrets(t *testing.T) {
	const key = `key "rndc" { algorithm hmac-sha256; secret "c2VjcmV0"; };`
	for want, data := range map[string]map[string]string{
		"must be one key statement":                                                   {"key": "key"},
		`no controls statement has the key "rndc"`:                                    {"key": key},
		"control.conf: must be complete statements, each with a semicolon at its end": {"key": key, "control.conf": key + " controls {"},
		"must be one key statement as tsig-keygen prints it": {"key": key,
			"control.conf": key + ` controls { inet * keys { rndc; }; };`, "next": "x"},
	} {
		secret := map[string][]byte{}
		for entry, text := range data {
			secret[entry] = []byte(text)
		}
		turn, err := keyfile.Rotate(secret, keyfile.Ages{Now: time.Now()})
		if turn != nil || err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "c2Vj") {
			t.Errorf("%+v, %v; want %q", turn, err, want)
		}
	}
}
