package apicall

import "testing"

func TestMaxPages(t *testing.T) {
	for granted, want := range map[uint64]int64{0: 1 << 30, 128 << 20: 256 << 20, 1 << 30: 512 << 20, 1<<63 - 1: 1 << 30} {
		if got := maxPages(granted); got != want {
			t.Errorf("with %d bytes of memory, the limit of a listing is %d, want %d", granted, got, want)
		}
	}
}
