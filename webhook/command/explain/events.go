package explain

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net/url"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/spokedns/spokedns/internal/listwatch"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/page"
	"github.com/spokedns/spokedns/webhook/status/report"
)

// explainFromEvents prints what the webhook has reported on an object. It only needs the permission to list the Events of its namespace.
func explainFromEvents(ctx context.Context, api *listwatch.Client, object claim.Ref, to io.Writer) error {
	var events []corev1.Event
	query := url.Values{"fieldSelector": {"source=spokedns-webhook,involvedObject.name=" + object.Name}}
	_, err := api.List(ctx, "/api/v1/namespaces/"+url.PathEscape(object.Namespace)+"/events", query, func(read listwatch.Decode) error {
		var event corev1.Event
		err := read(&event)
		if claim.KindOf(event.InvolvedObject.Kind) == claim.KindOfAlias(object.Kind) {
			events = append(events, event)
		}
		return err
	})
	if err != nil {
		return fmt.Errorf("you may neither ask the webhook, nor read the Events of %s: %w", object, err)
	}
	_, err = io.WriteString(to, describeEvents(object, sortedEvents(events), time.Now()))
	return err
}

// sortedEvents returns the latest Event first. An installation without the zone of a host comes after the one that reports its state.
func sortedEvents(events []corev1.Event) []corev1.Event {
	hostsOf := func(e *corev1.Event) string {
		hosts, _, _ := strings.Cut(e.Message, ": ")
		return hosts
	}
	hasState := map[string]bool{}
	for i := range events {
		if events[i].Reason != string(report.OutsideZones) {
			hasState[hostsOf(&events[i])] = true
		}
	}
	rankOf := func(e *corev1.Event) int {
		if e.Reason == string(report.OutsideZones) && hasState[hostsOf(e)] {
			return 1
		}
		return 0
	}
	return slices.SortedStableFunc(slices.Values(events), func(a, b corev1.Event) int {
		return cmp.Or(cmp.Compare(rankOf(&a), rankOf(&b)), b.LastTimestamp.Compare(a.LastTimestamp.Time))
	})
}

// describeEvents returns the text for the sorted Events of an object.
func describeEvents(object claim.Ref, events []corev1.Event, now time.Time) string {
	var b strings.Builder
	if len(events) == 0 {
		fmt.Fprintf(&b, "%s: the webhook has reported no change and no problem in the last hour\n", object)
		fmt.Fprintf(&b, "  If a name does not resolve, check that the object exists: %s\n", page.Kubectl(object))
	}
	head := object.String() + ": "
	for i := range events {
		fmt.Fprintf(&b, "%s%s ago: %s\n", head, now.Sub(events[i].LastTimestamp.Time).Round(time.Second), page.Plain(events[i].Message))
		head = "  "
	}
	b.WriteString("\nYou may not ask the webhook, so this is only from the object's Events. The latest about a view is its state.\n" +
		"They do not show whether the object exists, or what the name servers answer.\n" +
		"Your platform team gets that from the same command.\n")
	return b.String()
}
