package explain

import (
	"context"
	"fmt"
	"io"
	"net/url"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/spokedns/spokedns/listwatch"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/page"
)

// explainFromEvents prints what the webhook has reported on an object. It only needs the permission to list the Events of its namespace.
func (e *explanation) explainFromEvents(ctx context.Context, object claim.Ref, to io.Writer) error {
	cluster, err := e.API()
	if err != nil {
		return err
	}
	api, err := listwatch.New(cluster)
	if err != nil {
		return err
	}

	var events []corev1.Event
	query := url.Values{"fieldSelector": {"source=spokedns-webhook,involvedObject.name=" + object.Name}}
	_, err = api.List(ctx, "/api/v1/namespaces/"+url.PathEscape(object.Namespace)+"/events", query, func(read listwatch.Decode) error {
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
	_, err = io.WriteString(to, describeEvents(object, events, time.Now()))
	return err
}

// describeEvents returns the text for the Events of an object. It begins with the latest warning, or else with the latest Event.
func describeEvents(object claim.Ref, events []corev1.Event, now time.Time) string {
	slices.SortStableFunc(events, func(a, b corev1.Event) int { return b.LastTimestamp.Compare(a.LastTimestamp.Time) })
	lineOf := func(event *corev1.Event) string {
		return fmt.Sprintf("%s ago: %s", now.Sub(event.LastTimestamp.Time).Round(time.Second), page.Plain(event.Message))
	}

	var b strings.Builder
	if len(events) > 0 {
		i := max(0, slices.IndexFunc(events, func(e corev1.Event) bool { return e.Type == corev1.EventTypeWarning }))
		fmt.Fprintf(&b, "%s: %s\n  Correct that, unless it is intended or outdated\n", object, lineOf(&events[i]))
		events = slices.Delete(events, i, i+1)
	} else {
		fmt.Fprintf(&b, "%s: the webhook has reported nothing in the last hour\n", object)
		fmt.Fprintf(&b, "  If a name does not resolve, check that the object exists, and has an address: %s\n", page.Kubectl(object))
	}
	for i := range events {
		fmt.Fprintf(&b, "  %s\n", lineOf(&events[i]))
	}
	b.WriteString("\nYou may not ask the webhook, so this is only from the object's Events.\n" +
		"They do not show the records, whether a problem has ended, or whether the object exists and external-dns reads it.\n" +
		"Your platform team gets that from the same command.\n")
	return b.String()
}
