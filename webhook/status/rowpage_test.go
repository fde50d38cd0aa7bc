package status_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/status"
)

func TestEachRowIsOnOnePageInBothDirections(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var rows []status.Row
		for i := range rapid.IntRange(0, 40).Draw(t, "rows") {
			host := rapid.SampledFrom([]string{"", "*.a.org", "a.org", "a.org.uk", "a-b.org", "b.org"}).Draw(t, "host")
			rows = append(rows, status.Row{Host: host, Object: claim.Ref{Kind: "ingress", Namespace: "a", Name: fmt.Sprint(i)}})
		}
		q := status.Query{Limit: rapid.IntRange(1, 5).Draw(t, "limit")}
		var seen []status.Row
		for previous, isLast := "", false; !isLast; {
			page := status.PageOf(slices.Values(rows), q)
			if page.Before != len(seen) || page.Found != len(rows) || page.Previous != previous {
				t.Fatalf("got %+v after %d rows, want the previous page %q", page, len(seen), previous)
			}
			seen = append(seen, page.Rows...)
			previous, q.After, isLast = q.After, page.Next, page.Next == ""
		}
		slices.SortFunc(seen, status.Row.Compare)
		slices.SortFunc(rows, status.Row.Compare)
		if diff := cmp.Diff(rows, seen); diff != "" {
			t.Fatal(diff)
		}
	})
}

func TestWhichRowsAQuerySelects(t *testing.T) {
	row := status.Row{
		Host: "xn--bcher-kva.example.org", Object: claim.Ref{Namespace: "shop", Name: "front"}, State: status.Held, IsProblem: true,
		Views: []status.RowView{
			{View: "public", Zone: "example.org", State: status.Held, Situation: status.Suspicious},
			{View: "internal", Zone: "org", State: status.Published, Owners: []string{"blue"}},
		},
	}
	for q, want := range map[status.Query]bool{
		{}: true, {Text: "büch"}: true, {Text: "xn--b"}: true, {Text: "front"}: false, {Namespace: "shop"}: true, {Namespace: "a"}: false,
		{State: status.WithProblem}: true, {State: status.Published}: true, {State: status.Published, View: "public"}: false,
		{Owner: "blue"}: true, {Owner: "blue", Zone: "example.org"}: false, {Situation: status.Taken}: false, {State: status.Outside}: false,
	} {
		if q.Selects(&row) != want {
			t.Errorf("%+v: want %t", q, want)
		}
	}
}

func TestAViewCountsEachHostOnce(t *testing.T) {
	in := func(host string, v status.RowView) status.Row {
		return status.Row{Host: host, Views: []status.RowView{v}}
	}
	published := status.RowView{State: status.Published}
	rows := []status.Row{
		in("a", status.RowView{State: status.Refused}), in("a", published), in("a", published),
		in("b", status.RowView{State: status.Waiting}), in("c", status.RowView{State: status.Waiting, RecordsUnknown: true}),
	}
	want := status.ViewCounts{Published: 1, Pending: 1, Unknown: 1}
	if got := status.PageOf(slices.Values(rows), status.Query{Text: "b"}).Views[""]; got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}
