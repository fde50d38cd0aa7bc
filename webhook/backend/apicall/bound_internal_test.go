package apicall

import (
	"math"
	"testing"
)

func TestMaxPages(t *testing.T) {
	const gibibyte = 1024 * mebibyte
	for granted, want := range map[uint64]int64{
		0:              gibibyte,       // no memory limit
		128 * mebibyte: 256 * mebibyte, // the lower bound
		gibibyte:       512 * mebibyte, // half of the memory
		math.MaxInt64:  gibibyte,       // the upper bound
	} {
		if got := maxListingBytes(granted); got != want {
			t.Errorf("with %d bytes of memory, the limit of a listing is %d, want %d", granted, got, want)
		}
	}
}

func TestOnlyLargeListingsReadTheMemoryLimit(t *testing.T) {
	for _, c := range []struct {
		bytes             int
		isAllowed, isRead bool
	}{
		{256 * mebibyte, true, false},
		{512 * mebibyte, true, true},
		{512*mebibyte + 1, false, true},
	} {
		isRead := false
		p := pages{most: func() int64 {
			isRead = true
			return 512 * mebibyte
		}}
		if isAllowed := p.add(c.bytes); isAllowed != c.isAllowed || isRead != c.isRead {
			t.Errorf("%+v: got %t and %t", c, isAllowed, isRead)
		}
	}
}
