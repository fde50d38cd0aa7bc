package page_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/webhook/page"
	"github.com/spokedns/spokedns/webhook/status"
)

func TestEachRecordShowsItsOwnerIfTheyDiffer(t *testing.T) {
	name := status.Name{Owner: "spoke-1", Object: "ingress/shop/green", Records: []status.Record{
		{Type: "A", SetID: "blue", Owner: "spoke-2", Object: "ingress/shop/blue"},
		{Type: "A", SetID: "green", Owner: "spoke-1", Object: "ingress/shop/green"},
		{Type: "MX"},
	}}
	explanation := page.Explanation{Views: []status.Name{name}}
	var text, html strings.Builder
	if err := errors.Join(explanation.Text(&text), page.One{Explanation: explanation}.Render(&html)); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"A blue: spoke-2, for ingress/shop/blue", "A green: spoke-1, for ingress/shop/green", "MX: no owner"} {
		if !strings.Contains(text.String(), want) || !strings.Contains(html.String(), want) {
			t.Errorf("want %q in\n%s\nand in\n%s", want, &text, &html)
		}
	}
}
