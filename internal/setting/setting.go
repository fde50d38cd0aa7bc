// Package setting provides the defaults of settings, and errors about invalid ones. An error contains the field, its value and what would
// be valid.
package setting

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/spokedns/spokedns/internal/secret"
)

// Error describes an invalid setting.
type Error struct {
	Field string // path in the configuration: "views[1].rules[0].match.hosts[2]"; empty for the whole configuration
	Value string // the value as text; empty if the field is missing
	Want  string // what would be valid, for users: "must be host:port, for example 192.0.2.53:53"
	// Written is the path as the user wrote it, if that differs from Field: "config.views.public.ttl". The message then has it instead.
	Written string
}

// The lengths to which Error clips its texts.
const (
	maxMessageLength = 1000
	maxPartLength    = 200 // for the field and for the value
)

// Error returns, for example, `views[0].backend.rfc2136.server: "dns": must be host:port`. It hides secrets.
func (e *Error) Error() string {
	text := e.Want
	if i := strings.Index(text, "://"); i >= 0 { // a quoted URL can contain a password
		text = text[:i] + secret.HideInText(text[i:])
	}
	text = secret.Clipped(text, maxMessageLength)
	if e.Value != "" {
		text = fmt.Sprintf("%q: %s", secret.Clipped(secret.Shown(e.Field, e.Value), maxPartLength), text)
	}
	if e.Field != "" {
		text = secret.Clipped(cmp.Or(e.Written, e.Field), maxPartLength) + ": " + text
	}
	return text
}

// Under adds a path before the Field of every *Error in err's tree: Under("tsig", err) changes "secret: …" to "tsig.secret: …". It wraps
// other errors with the path, and returns nil for nil.
func Under(path string, err error) error {
	switch e := err.(type) { //nolint:errorlint // the tree is rebuilt node by node
	case nil:
		return nil
	case *Error:
		field := path
		if e.Field != "" {
			sep := "."
			if strings.HasPrefix(e.Field, "[") {
				sep = ""
			}
			field += sep + e.Field
		}
		return &Error{Field: field, Value: e.Value, Want: e.Want}
	case interface{ Unwrap() []error }:
		var all []error
		for _, sub := range e.Unwrap() {
			all = append(all, Under(path, sub))
		}
		return errors.Join(all...)
	}
	return fmt.Errorf("%s: %w", path, err)
}

// Errors collects errors about settings, so that errors.Join can report all of them at once.
type Errors []error

// Add adds an *Error with the path of a setting, its value, which is "" if it is missing, and what would be valid.
func (e *Errors) Add(field string, value any, want string) {
	*e = append(*e, &Error{Field: field, Value: fmt.Sprint(value), Want: want})
}

// CheckDurations reports negative durations, except Automatic.
func (e *Errors) CheckDurations(settings map[string]time.Duration) {
	for _, field := range slices.Sorted(maps.Keys(settings)) {
		if settings[field] < 0 && settings[field] != Automatic {
			e.Add(field, settings[field], "must be a duration that is not negative, for example 10s")
		}
	}
}

// CheckTTL reports a TTL that is not valid in DNS (RFC 2181, section 8). 0 means that none is set.
func (e *Errors) CheckTTL(field string, ttl time.Duration) {
	isInRange := ttl >= time.Second && ttl <= math.MaxInt32*time.Second
	if ttl != 0 && !isInRange {
		e.Add(field, ttl, "must be from 1s to 2147483647s, for example 5m")
	}
}

// CheckLogin reports if the settings username, password and passwordFile do not fit together.
func (e *Errors) CheckLogin(username, password, passwordFile string) {
	hasPassword := password != "" || passwordFile != ""
	switch {
	case password != "" && passwordFile != "":
		e.Add("passwordFile", passwordFile, "set either password or passwordFile, not both")
	case username == "" && hasPassword:
		e.Add("username", "", "must be the user of the password")
	case username != "" && !hasPassword:
		e.Add("password", "", "set password or passwordFile for user "+username)
	}
}

// IsOnlyOneSet reports whether one of two settings that belong together is missing.
func IsOnlyOneSet(a, b string) bool {
	if a == "" {
		return b != ""
	}
	return b == ""
}
