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
	keyAge := ages.Now.Sub(ages.Since)

	switch {
	case data[entryNext] != nil:
		err = t.promoteNext()
	case data[entryPrevious] != nil:
		if mayStillBeUsed := keyAge < ages.Heard; mayStillBeUsed {
			return nil, nil
		}
		err = t.retirePrevious()
	default:
		if keyAge < ages.Longest {
			return nil, nil
		}
		err = t.addNext(successor(key, ages.Now))
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", entryControls, err)
	}
	return t, nil
}

// addNext begins a rotation: it adds the next key to the Secret and to the servers' file.
func (t *Turn) addNext(next Key) error {
	withNext, err := Controls(t.Data[entryControls]).With(next, t.Used.Name)
	if err != nil {
		return err
	}
	t.Data[entryControls] = []byte(withNext)
	t.Data[entryNext] = []byte(next.Statement())
	return nil
}

// promoteNext makes the next key the current one. If the servers' file lacks the key, this step only adds it there.
func (t *Turn) promoteNext() error {
	controls := Controls(t.Data[entryControls])
	next, parseErr := parseStatement(t.Data[entryNext])
	withNext, editErr := controls.With(next, t.Used.Name)
	if err := errors.Join(parseErr, editErr); err != nil {
		return err
	}
	t.Data[entryControls] = []byte(withNext)
	if withNext != controls {
		return nil
	}

	t.Await, t.Changes = next, true
	// The new key is stored as a statement, which must not be combined with separate entries for name, algorithm and secret.
	for _, entry := range []string{entryName, entryAlgorithm, entrySecret, entryNext} {
		delete(t.Data, entry)
	}
	t.Data[entryKey] = []byte(next.Statement())
	t.Data[entryPrevious] = []byte(t.Used.Statement())
	return nil
}

// retirePrevious removes the previous key from the Secret. If the servers' file still has the key, this step only removes it there.
func (t *Turn) retirePrevious() error {
	controls := Controls(t.Data[entryControls])
	previous, parseErr := parseStatement(t.Data[entryPrevious])
	withoutPrevious, editErr := controls.Without(previous.Name)
	if err := errors.Join(parseErr, editErr); err != nil {
		return err
	}
	t.Data[entryControls] = []byte(withoutPrevious)
	if withoutPrevious != controls {
		return nil
	}

	t.Await, t.Refused = previous, true
	delete(t.Data, entryPrevious)
	return nil
}

func parseStatement(statement []byte) (Key, error) {
	return Parse(map[string][]byte{entryKey: statement})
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
