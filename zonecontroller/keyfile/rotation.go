package keyfile

import (
	"crypto/rand"
	"encoding/base64"
	"errors"
	"fmt"
	"maps"
	"strings"
	"time"
)

// The key of a control channel is rotated in several steps, each of which only changes its Secret. The data of the
// Secret defines the next step, so any leader can continue:
//
//	next      Add this key to all servers. When all accept it, it becomes the current key.
//	previous  Wait until all clients use the current key. Then remove this key from all servers, and from the Secret.
//	neither   Wait until the current key is too old.
const (
	entryControls = "control.conf" // included by named, see Controls
	entryNext     = "next"
	entryPrevious = "previous"
)

// Ages has the times that Rotate needs.
type Ages struct {
	Since, Now time.Time     // when the current key was set, and the current time
	Longest    time.Duration // maximum age of a key
	Heard      time.Duration // time until all clients use a new key
}

// Turn is a step of a rotation.
type Turn struct {
	Data map[string][]byte // new data of the Secret
	Used Key               // current key of the Secret
	// Await is a key that all servers must accept before the Secret is changed, or reject if Refused is true. The zero Key means that
	// there is no condition.
	Await   Key
	Refused bool
	Changes bool // Await becomes the key of the Secret
}

// Rotate returns the next step of the rotation, or nil if it is not due yet.
func Rotate(data map[string][]byte, ages Ages) (*Turn, error) {
	key, err := Parse(data)
	if err != nil {
		return nil, err
	}
	t := &Turn{Data: maps.Clone(data), Used: key}
	controls := Controls(data[entryControls])
	age := ages.Now.Sub(ages.Since)

	var newControls Controls
	switch {
	case data[entryNext] != nil:
		next, parseErr := Parse(map[string][]byte{entryKey: data[entryNext]})
		newControls, err = controls.With(next, key.Name)
		if newControls == controls { // the file already has the next key
			t.Await = next
			t.Changes = true
			for _, entry := range []string{entryName, entryAlgorithm, entrySecret, entryNext} {
				delete(t.Data, entry)
			}
			t.Data[entryKey] = []byte(next.Statement())
			t.Data[entryPrevious] = []byte(key.Statement())
		}
		err = errors.Join(parseErr, err)
	case data[entryPrevious] != nil:
		if age < ages.Heard {
			return nil, nil
		}
		previous, parseErr := Parse(map[string][]byte{entryKey: data[entryPrevious]})
		newControls, err = controls.Without(previous.Name)
		if newControls == controls { // the file no longer has the previous key
			t.Await = previous
			t.Refused = true
			delete(t.Data, entryPrevious)
		}
		err = errors.Join(parseErr, err)
	case age < ages.Longest:
		return nil, nil
	default:
		next := successor(key, ages.Now)
		newControls, err = controls.With(next, key.Name)
		t.Data[entryNext] = []byte(next.Statement())
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", entryControls, err)
	}
	t.Data[entryControls] = []byte(newControls)
	return t, nil
}

// successor returns a new key. Its name is the current key's name with a new timestamp.
func successor(key Key, now time.Time) Key {
	const stamp = "20060102150405"
	if i := strings.LastIndexByte(key.Name, '-'); i > 0 {
		if _, err := time.Parse(stamp, key.Name[i+1:]); err == nil {
			key.Name = key.Name[:i]
		}
	}
	const secretBytes, maxPrefixLength = 32, 40
	secret := make([]byte, secretBytes)
	_, _ = rand.Read(secret) // never fails
	key.Name = key.Name[:min(len(key.Name), maxPrefixLength)] + "-" + now.UTC().Format(stamp)
	key.Secret = base64.StdEncoding.EncodeToString(secret)
	return key
}
