package sleep

import (
	"math"
	"time"

	"k8s.io/apimachinery/pkg/util/wait"
)

// Doubling returns a backoff whose steps begin with first, and double up to longest.
func Doubling(first, longest time.Duration) wait.Backoff {
	return wait.Backoff{Duration: min(first, longest), Factor: 2, Steps: math.MaxInt, Cap: longest}
}

// Doubled returns the delay of Doubling after a number of steps, for callers that store a count of failures.
func Doubled(first, longest time.Duration, steps int) time.Duration {
	backoff := Doubling(first, longest)
	const bits = 64 // more steps change no duration, and a stored count can be huge
	for range min(steps, bits) {
		backoff.Step()
	}
	return backoff.Duration
}
