package hosted_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spokedns/spokedns/webhook/backend/internal/hosted"
)

// Find searches cached lists of zones. It reads a list again only if no cached list has the zone, or after Forget.
func TestFindReadsListsAgain(t *testing.T) {
	t.Parallel()
	errMissing := errors.New("no such zone")
	lists := map[string][]string{"one": {"a.example"}, "two": {"b.example"}}
	var requests []string
	readList := func(_ context.Context, id string) ([]string, error) {
		requests = append(requests, id)
		return slices.Clone(lists[id]), nil
	}
	findListWithZone := func(_ context.Context, name string, list func(id string) ([]string, error)) (string, error) {
		for _, id := range []string{"one", "two"} {
			if names, err := list(id); err != nil || slices.Contains(names, name) {
				return id, err
			}
		}
		return "", &hosted.NotListed{Err: errMissing}
	}
	const cacheTime = time.Hour
	z := hosted.NewZones(cacheTime, readList, findListWithZone)
	defer z.Close()

	for _, step := range []struct {
		name     string
		want     string // the list that has the zone; "": none
		requests string // the lists that are read
		change   func() // runs before Find
	}{
		{name: "a.example", want: "one", requests: "one"},
		{name: "a.example", want: "one"},
		{name: "b.example", want: "two", requests: "two"},
		{name: "c.example", requests: "one two"},
		{name: "c.example", want: "one", requests: "one", change: func() { lists["one"] = append(lists["one"], "c.example") }},
		{name: "b.example", want: "two"},
		{name: "b.example", want: "two", requests: "one two", change: z.Forget},
	} {
		if step.change != nil {
			step.change()
		}
		requests = nil
		got, err := z.Find(t.Context(), step.name)
		lacksError := step.want == "" && !errors.Is(err, errMissing)
		isWrongResult := got != step.want || lacksError
		if isWrongResult || strings.Join(requests, " ") != step.requests {
			t.Errorf("%s is in %q (%v) after requests for %q, want %q after %q", step.name, got, err, requests, step.want, step.requests)
		}
	}
	if got := z.Found("c.example"); got != "one" {
		t.Errorf("c.example was found in %q", got)
	}
}

func TestHowLongAListIsUsed(t *testing.T) {
	t.Parallel()
	const byDefault = 0
	for _, c := range []struct {
		cache, age           time.Duration
		findReads, listReads bool
	}{
		{byDefault, 3 * time.Minute, false, false},
		{byDefault, 6 * time.Minute, false, true},
		{byDefault, 20 * time.Minute, true, true},
		{time.Hour, 40 * time.Minute, false, false},
		{time.Minute, time.Minute, true, true},
	} {
		synctest.Test(t, func(t *testing.T) {
			reads := 0
			count := func(context.Context, string) (int, error) { reads++; return reads, nil }
			choose := func(_ context.Context, _ string, list func(string) (int, error)) (int, error) { return list("") }
			z := hosted.NewZones(c.cache, count, choose)
			defer z.Close()

			first, firstErr := z.Find(t.Context(), "a.example")
			time.Sleep(c.age)
			found, findErr := z.Find(t.Context(), "a.example")
			listed, listErr := z.List(t.Context(), "")
			if err := errors.Join(firstErr, findErr, listErr); err != nil || found > first != c.findReads || listed > first != c.listReads {
				t.Errorf("%+v: got the lists %d, %d and %d, and the error %v", c, first, found, listed, err)
			}
		})
	}
}
