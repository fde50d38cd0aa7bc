//go:build race

package robustness

// defaultHistories is lower with the race detector, which makes each history take ten times as long.
const defaultHistories = 50
