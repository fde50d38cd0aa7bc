//go:build !race

package robustness

const defaultHistories = 400
