//go:build race

package simulation

// defaultHistories is lower with the race detector, which makes each history take ten times as long.
const defaultHistories = 50
