package list

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/google/go-cmp/cmp"

	"github.com/spokedns/spokedns/webhook/status"
)

func TestAWatchPrintsEachChangeOnce(t *testing.T) {
	row := func(host string, state status.State, why string) item {
		return item{Row: status.Row{Host: host, State: state, Why: why, IsProblem: state == status.Failed}}
	}
	a, b := row("a", status.Published, ""), row("b", status.Published, "")
	lists := [][]item{
		{a}, {a}, {a, row("b", status.Failed, "for 2s")}, {a, row("b", status.Failed, "for 14s")}, nil, nil, {a, b}, {b},
	}
	const outage = "The watch pauses: no pod\nThe watch continues.\n"
	for onlyProblems, want := range map[bool]string{
		false: "NAME OBJECT STATE AGE REASON\na published\nb failed for 2s\n" + outage + "b published\na removed\n",
		true:  "No names with a problem found in shop namespace.\nNAME OBJECT STATE AGE REASON\nb failed for 2s\n" + outage + "b published\n",
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, end := context.WithCancel(t.Context())
			defer end()
			remaining := lists
			from := func(context.Context, selection) (l listing, err error) {
				if len(remaining) == 0 {
					end()
					return l, ctx.Err()
				}
				if l.items, remaining = remaining[0], remaining[1:]; l.items == nil {
					err = errors.New("no pod")
				}
				return l, err
			}
			var out strings.Builder
			f := flags{Watch: true, Problems: onlyProblems, Output: "text"}
			if err := f.show(ctx, from, selection{namespace: "shop"}, &out, &out); err != nil {
				t.Fatal(err)
			}
			var got strings.Builder
			for line := range strings.Lines(strings.NewReplacer(none, "", " -", "").Replace(out.String())) {
				got.WriteString(strings.Join(strings.Fields(line), " ") + "\n")
			}
			if diff := cmp.Diff(want, got.String()); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}
