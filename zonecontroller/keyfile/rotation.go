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

// The key of a control channel is rotated in several steps, each of which only changes its Secret. The next step depends only on
// which of these entries the Secret has, so any leader can continue:
//
//	next      Add this key to all servers. When all accept it, it becomes the current key.
//	previous  Wait until all clients use the current key. Then remove this key from all servers, and from the Secret.
//	neither   Wait until the current key is too old.
const (
	entryControls = "control.conf" // the servers' file: named includes it, and accepts the keys in it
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

	// Await is a key to try on all servers before Data is written to the Secret. With the zero Key, Data can be written at once.
	Await   Key
	Refused bool // true: all servers must reject Await; false: all must accept it
	Changes bool // this step makes Await the current key
}

// switchOnceAccepted marks the step as the one that switches to the key, for which all servers must accept it.
func (t *Turn) switchOnceAccepted(key Key) { t.Await, t.Changes = key, true }

// waitUntilRejected makes the step wait until no server accepts the key any more.
func (t *Turn) waitUntilRejected(key Key) { t.Await, t.Refused = key, true }

// Rotate returns the next step of the rotation, or nil if it is not due yet.
func Rotate(data map[string][]byte, ages Ages) (*Turn, error) {
	current, err := Parse(data)
	if err != nil {
		return nil, err
	}
	t := &Turn{Data: maps.Clone(data), Used: current}
	keyAge := ages.Now.Sub(ages.Since)
	maxKeyAge, timeForClientsToSwitch := ages.Longest, ages.Heard

	switch {
	case data[entryNext] != nil:
		err = t.promoteNext(current)
	case data[entryPrevious] != nil:
		if keyAge < timeForClientsToSwitch {
			return nil, nil
		}
		err = t.retirePrevious()
	default:
		if keyAge < maxKeyAge {
			return nil, nil
		}
		err = t.addNext(current, successor(current, ages.Now))
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", entryControls, err)
	}
	return t, nil
}

// addNext begins a rotation: it adds the next key to the Secret and to the servers' file.
func (t *Turn) addNext(current, next Key) error {
	withNext, err := Controls(t.Data[entryControls]).With(next, current.Name)
	if err != nil {
		return err
	}
	t.Data[entryControls] = []byte(withNext)
	t.Data[entryNext] = []byte(next.Statement())
	return nil
}

// promoteNext makes the next key the current one. If the servers' file lacks the key, this step only adds it there.
func (t *Turn) promoteNext(current Key) error {
	controls := Controls(t.Data[entryControls])
	next, parseErr := parseStatement(t.Data[entryNext])
	withNext, editErr := controls.With(next, current.Name)
	if err := errors.Join(parseErr, editErr); err != nil {
		return err
	}
	t.Data[entryControls] = []byte(withNext)
	if fileLackedKey := withNext != controls; fileLackedKey {
		return nil
	}

	t.switchOnceAccepted(next)
	// The new key is stored as a statement, which must not be combined with separate entries for name, algorithm and secret.
	for _, entry := range []string{entryName, entryAlgorithm, entrySecret, entryNext} {
		delete(t.Data, entry)
	}
	t.Data[entryKey] = []byte(next.Statement())
	t.Data[entryPrevious] = []byte(current.Statement())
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
	if fileHadKey := withoutPrevious != controls; fileHadKey {
		return nil
	}

	t.waitUntilRejected(previous)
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
