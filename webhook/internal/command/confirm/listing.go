package confirm

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/url"
	"strings"
	"text/tabwriter"

	"github.com/spokedns/spokedns/webhook/internal/confirmation"
	"github.com/spokedns/spokedns/webhook/page"
	"github.com/spokedns/spokedns/webhook/view"
)

// listing is the names that need a confirmation, and the JSON of the command.
type listing struct {
	Lease string      `json:"lease,omitempty"` // see view.Health
	Names []view.Name `json:"names"`
}

// list requests the names from the leader. If its pages cannot be reached from here, the command lists them in its pod.
func (c *command) list(ctx context.Context) (all listing, _ error) {
	args := []string{"confirm", "--output=json"}
	query := url.Values{"situation": {string(view.Suspicious)}, "limit": {"1000"}}
	if c.FromNamespace != nil {
		args = append(args, "--from-namespace="+*c.FromNamespace)
		query.Set("namespace", *c.FromNamespace)
	}
	if found, _ := c.FindPod(ctx); found != nil && !found.ServesPagesAt(c.Port) {
		var out, messages bytes.Buffer
		if err := found.Exec(ctx, args, nil, &out, &messages); err != nil {
			return all, fmt.Errorf("list the names in pod %s: %s", found.Name, cmp.Or(strings.TrimSpace(messages.String()), err.Error()))
		}
		return all, json.Unmarshal(out.Bytes(), &all)
	}

	client, err := c.Connect(ctx)
	if err != nil {
		return all, err
	}
	all.Names = []view.Name{}
	for {
		var names page.Names
		if _, err := client.Get(ctx, &names, query, "names"); err != nil {
			return listing{}, err
		}
		if err := whyUnknown(&names.Health); err != nil {
			return listing{}, err
		}
		all.Lease, all.Names = names.Health.Lease, append(all.Names, names.Names...)
		if names.Next == "" {
			return all, nil
		}
		query.Set("after", names.Next)
	}
}

// whyUnknown returns an error if a webhook cannot know which names need a confirmation.
func whyUnknown(h *view.Health) error {
	if h.Standby != "" {
		return errors.New(h.Standby)
	}
	if !h.HasSynchronized {
		return errors.New("external-dns has not synchronized since the webhook has started or read its configuration: try again in a moment")
	}
	return nil
}

func (l listing) keys() (keys []confirmation.Name) {
	for i := range l.Names {
		keys = append(keys, confirmation.Name{View: l.Names[i].View, Host: l.Names[i].Host})
	}
	return keys
}

// print writes one table for each effect that a confirmation can have.
func (l listing) print(w io.Writer) {
	var deleted, changed, published []view.Name
	for _, n := range l.Names {
		switch {
		case n.DeletionBlocked:
			deleted = append(deleted, n)
		case len(n.Records) > 0:
			changed = append(changed, n)
		default:
			published = append(published, n)
		}
	}
	printTable(w, "These names will be deleted:", deleted)
	printTable(w, "These names will follow the edited configuration, which can delete or change them:", changed)
	printTable(w, "These names have no record now, and the edited configuration can PUBLISH them:", published)
}

func printTable(w io.Writer, title string, names []view.Name) {
	if len(names) == 0 {
		return
	}
	table := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fmt.Fprintf(table, "%s\n\nNAME\tVIEW\tOBJECT\tRECORDS\n", title)
	for i := range names {
		n := &names[i]
		object := n.Object
		if object == "" && len(n.Claims) > 0 {
			object = n.Claims[0].String()
		}
		records := cmp.Or(page.Brief(n.Records), "none")
		fmt.Fprintf(table, "%s\t%s\t%s\t%s\n", page.Plain(n.Host), page.Plain(n.View), page.Plain(cmp.Or(object, "unknown")), page.Plain(records))
	}
	_ = table.Flush() // fails only if the output is closed, and then nobody answers the question
	fmt.Fprintf(w, "\nThe reason for %s: %s\n\n", page.Plain(names[0].Host), page.Plain(names[0].Why))
}
