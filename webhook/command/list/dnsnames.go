package list

import (
	"context"
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/internal/listwatch"
	"github.com/spokedns/spokedns/webhook/server/dnsnames"
	"github.com/spokedns/spokedns/webhook/server/dnsnames/v1alpha1"
	"github.com/spokedns/spokedns/webhook/status"
)

// rowsOrDNSNames returns a source that reads the DNSNames if the user may reach no webhook, and says so once.
func (w *webhooks) rowsOrDNSNames(stderr io.Writer) source {
	var api *listwatch.Client // set once DNSNames are in use, so that a watch does not fill the audit log with denied requests
	return func(ctx context.Context, wanted selection) (listing, error) {
		if api != nil {
			return readDNSNames(ctx, api, wanted)
		}
		all, denial := w.rows(ctx, wanted)
		if len(all.items) > 0 || w.connection.URL != "" || !listwatch.Refused(denial, http.StatusForbidden) {
			return all, denial
		}
		cluster, err := w.connection.API()
		if err == nil {
			api, err = listwatch.New(cluster)
		}
		if err == nil {
			all, err = readDNSNames(ctx, api, wanted)
		}
		if err != nil {
			return all, fmt.Errorf("you may not ask the webhook, and cannot %w", err)
		}
		fmt.Fprintln(stderr, "You may not ask the webhook, so these are the last states that it has written to DNSNames. "+
			"New names can be missing.")
		return all, nil
	}
}

func readDNSNames(ctx context.Context, api *listwatch.Client, wanted selection) (all listing, _ error) {
	query, byRelease := status.Query{Text: strings.ToLower(wanted.part)}, map[string][]status.Row{}
	stored, err := dnsnames.Read(ctx, api, wanted.namespace)
	if err != nil {
		return all, err
	}
	for _, o := range stored {
		if row, release := dnsnames.RowOf(o), o.Labels[v1alpha1.ReleaseLabel]; query.Selects(&row) {
			byRelease[release] = append(byRelease[release], row)
		}
	}
	for _, release := range slices.Sorted(maps.Keys(byRelease)) {
		var webhook string
		if len(byRelease) > 1 {
			webhook = strings.Replace(release, ".", "/", 1)
		}
		var views []string
		for _, row := range byRelease[release] {
			for _, v := range row.Views {
				views = append(views, v.View)
			}
		}
		all.add(webhook, views, byRelease[release])
	}
	if len(byRelease) > 1 {
		all.omitBystanders()
	}
	all.sort()
	return all, nil
}
