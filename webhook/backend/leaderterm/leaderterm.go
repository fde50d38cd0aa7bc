// Package leaderterm passes the leader's term, the period in which this replica leads, to work that continues after the call that started
// it.
package leaderterm

import "context"

type key struct{}

// With returns a context for a call that is made during a term. term ends when this replica is no longer the leader.
func With(ctx, term context.Context) context.Context { return context.WithValue(ctx, key{}, term) }

// Of returns the term of a call. Without an election, it never ends.
func Of(ctx context.Context) context.Context {
	if term, ok := ctx.Value(key{}).(context.Context); ok {
		return term
	}
	return context.WithoutCancel(ctx)
}
