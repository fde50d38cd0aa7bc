package sleep

import (
	"context"
	"hash/fnv"
	"math/rand/v2"
	"time"
)

type seedKey struct{}

// WithSeed returns a context in which Jitter is repeatable, for simulations.
func WithSeed(ctx context.Context, seed string) context.Context {
	return context.WithValue(ctx, seedKey{}, seed)
}

// WithOwnJitter returns a context for one of several loops, so that they have different jitter even with a seed.
func WithOwnJitter(ctx context.Context, loop string) context.Context {
	seed, isSeeded := ctx.Value(seedKey{}).(string)
	if !isSeeded {
		return ctx
	}
	return WithSeed(ctx, seed+"/"+loop)
}

// Jitter returns a random duration below limit, which must be positive. With a seed, it only depends on the seed and the limit: a sequence
// of numbers would depend on the order of goroutines.
func Jitter(ctx context.Context, limit time.Duration) time.Duration {
	seed, isSeeded := ctx.Value(seedKey{}).(string)
	if !isSeeded {
		return rand.N(limit)
	}
	hash := fnv.New64a()
	hash.Write([]byte(seed))
	random := rand.New(rand.NewPCG(hash.Sum64(), uint64(limit)))
	return time.Duration(random.Int64N(int64(limit)))
}
