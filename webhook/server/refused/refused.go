// Package refused keeps a namespace in which the API server refuses writes from delaying the others.
package refused

import (
	"errors"
	"maps"
	"net/http"
	"time"

	"github.com/spokedns/spokedns/internal/listwatch"
	"github.com/spokedns/spokedns/internal/sleep"
)

const (
	firstPause, longestPause = 4 * time.Second, 30 * time.Second
	// An optional permission may be missing for ever.
	firstForbiddenPause, longestForbiddenPause = time.Minute, 10 * time.Minute
)

// Namespaces has the namespaces whose last write has failed. Each must wait for a time that doubles with its failures.
type Namespaces map[string]pause

type pause struct {
	until    time.Time
	failures int
	cause    cause
}

type cause int8

const (
	failure cause = iota
	forbidden
	absence // the namespace is being deleted, or is gone. That is nobody's fault, and it may be created again at any time
)

func causeOf(err error) cause {
	refusal, isRefusal := errors.AsType[*listwatch.Refusal](err)
	switch {
	case !isRefusal:
		return failure
	case refusal.IsTerminating, refusal.Code == http.StatusNotFound:
		return absence
	case refusal.Code == http.StatusForbidden:
		return forbidden
	}
	return failure
}

// Until returns when the pause of a namespace ends, or the zero time if its last write has succeeded.
func (n Namespaces) Until(namespace string) time.Time { return n[namespace].until }

// Note stores the result of a write. It reports whether that is a fault, and no namespace has had a similar one lately.
func (n Namespaces) Note(namespace string, err error, now time.Time) (isNews bool) {
	if err == nil {
		delete(n, namespace)
		return false
	}
	maps.DeleteFunc(n, func(_ string, p pause) bool { return now.Sub(p.until) > time.Hour }) // the namespace may be gone
	next := pause{cause: causeOf(err)}
	isNews = next.cause != absence
	for _, other := range n {
		isNews = isNews && other.cause != next.cause
	}
	if last, ok := n[namespace]; ok && last.cause == next.cause {
		next.failures = last.failures + 1
	}
	next.until = now.Add(sleep.Doubled(firstPause, longestPause, next.failures))
	if next.cause == forbidden {
		next.until = now.Add(sleep.Doubled(firstForbiddenPause, longestForbiddenPause, next.failures))
	}
	n[namespace] = next
	return isNews
}
