package backend

import (
	"context"
	"time"
)

type callStartKey struct{}

// WithCallStart marks the beginning of a caller's work that may refresh a zone, and then changes it. A backend that must list the zone
// before a write can then use the listing of that Refresh.
func WithCallStart(ctx context.Context) context.Context {
	return context.WithValue(ctx, callStartKey{}, time.Now())
}

// CallStart returns the time of WithCallStart, or else the current time.
func CallStart(ctx context.Context) time.Time {
	if start, ok := ctx.Value(callStartKey{}).(time.Time); ok {
		return start
	}
	return time.Now()
}
