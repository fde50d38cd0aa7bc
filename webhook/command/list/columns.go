package list

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/util/duration"

	"github.com/spokedns/spokedns/webhook/page"
	"github.com/spokedns/spokedns/webhook/status"
)

// The cells without a value, as in kubectl.
const (
	none    = "<none>"
	unknown = "<unknown>"
)

// columns turns rows into the cells of a table.
type columns struct {
	views                      []string
	hasNamespaces, hasWebhooks bool
	isWide                     bool
}

func (c columns) header() []string {
	return c.arrange("NAMESPACE", "NAME", "OBJECT", "WEBHOOK", strings.ToUpper, "STATE", "AGE", "REASON")
}

func (c columns) cells(i *item, now time.Time) []string {
	object, state, age, why := none, i.StateText(), "-", i.Why
	if i.Object.Kind != "" {
		object = strings.Replace(i.Object.Kind, "crd", "dnsendpoint", 1) + "/" + i.Object.Name // as kubectl accepts it
	}
	if i.IsFormer {
		object += " (former)"
	}
	if i.IsRemoved {
		state = "removed"
	}
	if !i.Since.IsZero() {
		age = duration.HumanDuration(max(now.Sub(i.Since), 0))
	}
	isSuspicious := func(v status.RowView) bool { return v.Situation == status.Suspicious } // its first sentence only has the cause
	if !c.isWide && !slices.ContainsFunc(i.Views, isSuspicious) {
		why, _ = page.CutAdvice(why)
	}
	answer := func(view string) string { return c.answer(i.In(view)) }
	return c.arrange(cmp.Or(i.Object.Namespace, none), cmp.Or(i.Host, i.Intended, none), object, i.Webhook, answer, state, age, why)
}

// arrange returns the cells of a line in their order, without those of hidden columns.
func (c columns) arrange(namespace, host, object, webhook string, inView func(string) string, last ...string) (cells []string) {
	if c.hasNamespaces {
		cells = append(cells, namespace)
	}
	cells = append(cells, host, object)
	if c.hasWebhooks {
		cells = append(cells, webhook)
	}
	for _, view := range c.views {
		cells = append(cells, inView(view))
	}
	return append(cells, last...)
}

// answer describes the records in a view, which may be nil. It only has types in a wide table, and for records other than addresses.
func (c columns) answer(v *status.RowView) string {
	switch {
	case v == nil:
		return none
	case v.RecordsUnknown:
		return unknown
	case v.State == status.Unresolvable && !c.isWide:
		return none
	case v.Wildcard != nil:
		separator := map[bool]string{true: " "}[c.isWide]
		return c.answer(&status.RowView{State: v.State, Records: v.Wildcard.Records}) + separator + "(wildcard)"
	}
	var values []string
	for _, r := range v.Records {
		switch {
		case c.isWide:
			values = append(values, r.Type+" "+strings.Join(r.Values, ","))
		case r.Type == "A" || r.Type == "AAAA" || r.Type == "CNAME":
			values = append(values, r.Values...)
		default:
			values = append(values, r.Type)
		}
	}
	const maxValues = 2
	switch {
	case c.isWide && v.State != status.Published:
		return cmp.Or(strings.Join(values, "; "), none) + " (" + v.State.Text() + ")"
	case c.isWide:
		return cmp.Or(strings.Join(values, "; "), none)
	case len(values) > maxValues:
		return fmt.Sprintf("%s,+%d", strings.Join(values[:maxValues], ","), len(values)-maxValues)
	}
	return cmp.Or(strings.Join(values, ","), none)
}
