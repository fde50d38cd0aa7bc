//go:build !race

package simulation

// defaultHistories is how many random histories are simulated, unless a flag sets the number.
const defaultHistories = 400
