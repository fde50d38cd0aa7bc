package rotation_test

import (
	"strconv"
	"testing"

	"pgregory.net/rapid"

	"github.com/spokedns/spokedns/corednsconfig/internal/rotation"
)

func TestEachValueIsReadAgainInTurn(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		keys, perRound := rapid.IntRange(1, 40).Draw(t, "keys"), rapid.IntRange(1, 10).Draw(t, "per round")
		var readIn rotation.Cache[int]
		for round := range 2 * keys {
			readIn.DropOldest(perRound)
			reads := 0
			for key := range keys {
				last, isKnown := readIn.Get(strconv.Itoa(key))
				if !isKnown {
					readIn.Put(strconv.Itoa(key), round)
					reads++
				} else if (round-last)*perRound >= keys {
					t.Fatalf("in round %d, key %d is from round %d", round, key, last)
				}
			}
			if round > 0 && reads != min(keys, perRound) {
				t.Fatalf("round %d has %d reads", round, reads)
			}
		}
	})
}
