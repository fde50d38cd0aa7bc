package doctor

import (
	"fmt"
	"slices"
	"testing"
)

func TestManyZonesHaveOneLineForEachCause(t *testing.T) {
	checks := []result{{Status: passed, View: "small", Zone: "a.org", Check: "access", Message: "lists 1"}}
	for i := range 300 {
		zone := fmt.Sprintf("z%d.org", i)
		line := result{Status: failed, View: "big", Zone: zone, Check: "access", Message: fmt.Sprintf("%s: BADSIG at 10:00:%02d", zone, i%60)}
		switch {
		case i == 7:
			line.Message = zone + ": NOTAUTH"
		case i >= 100:
			line.Status, line.Message = passed, fmt.Sprint("lists ", i)
		}
		checks = append(checks, line)
	}
	for _, view := range []string{"small", "big"} {
		checks = append(checks, result{Status: warning, View: view, Check: "zones", Message: "misspelled"})
	}

	var got []string
	for _, c := range merged(checks) {
		got = append(got, c.Message)
	}
	want := []string{
		"lists 1", "in 99 zones, such as this: z0.org: BADSIG at 10:00:00", "z7.org: NOTAUTH", "in 200 zones, such as this: lists 100",
		"in 2 views, such as this: misspelled",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
