package confirm

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"math"
	"net/url"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spokedns/spokedns/internal/sleep"
	"github.com/spokedns/spokedns/webhook/command/internal/pages"
	"github.com/spokedns/spokedns/webhook/command/internal/pod"
	"github.com/spokedns/spokedns/webhook/page"
	"github.com/spokedns/spokedns/webhook/status"
	"github.com/spokedns/spokedns/webhook/view"
)

// listing is the names that need a confirmation, and the JSON of the command.
type listing struct {
	Lease         string        `json:"lease,omitempty"` // see view.Health
	Names         []status.Name `json:"names"`
	SecondsBehind float64       `json:"secondsBehind"` // see status.Listing

	Waiting []status.Name `json:"waiting,omitempty"` // their deletion needs no confirmation now, but further deletions could block it
	SeenAt  time.Time     `json:"seenAt,omitzero"`   // see view.Confirmation
	Delayed []string      `json:"delayed,omitempty"` // see view.Health

	TakesConfirmations bool `json:"takesConfirmations,omitempty"` // see view.Health
}

// all returns the names that can be confirmed.
func (l listing) all() []status.Name { return slices.Concat(l.Names, l.Waiting) }

// watchDelay is how long a change of an object may take to reach the webhook or external-dns.
const watchDelay = time.Second

// showsChangesOf reports whether the listing shows all changes that were made at least this long before it was requested.
func (l listing) showsChangesOf(age time.Duration) bool {
	return l.SecondsBehind < (age - watchDelay).Seconds()
}

// errBehind means that a listing may lack the names of objects that have changed before the command began.
var errBehind = errors.New("external-dns has not synchronized all zones since this command began, so further names may need a " +
	"confirmation. Run `spokedns doctor`, or use a longer --timeout")

// noLeader begins the error of a replica that is not the leader. It is a text, because the error can come from the command in the pod.
const noLeader = "no leader responds: "

// silentAttempts is the number of listings after which the command says why it waits.
const silentAttempts = 10

// listCurrent waits for a listing that shows all changes that were made before the call. After the timeout, it returns the last listing and
// errBehind. The webhook reports an age and not a time, because its clock may differ from ours.
func (c *command) listCurrent(ctx context.Context, stderr io.Writer) (listing, error) {
	start := time.Now()
	for attempt := 1; ; attempt++ {
		waited := time.Since(start)
		listed, err := c.list(ctx)
		awaitsLeader := err != nil && strings.Contains(err.Error(), noLeader)
		switch {
		case err == nil && listed.showsChangesOf(waited):
			return listed, nil
		case err != nil && attempt == 1 && !awaitsLeader: // later, the leader may have changed
			return listed, err
		case time.Since(start) > c.Timeout:
			return listed, cmp.Or(err, errBehind)
		case attempt == silentAttempts:
			fmt.Fprintf(stderr, "Waiting up to %s until the webhook has decided about the latest changes in all zones.\n", c.Timeout)
		}
		if err := sleep.For(ctx, pollInterval); err != nil {
			return listed, err
		}
	}
}

// list requests the names from the leader.
func (c *command) list(ctx context.Context) (all listing, _ error) {
	args := []string{"confirm", "--output=json", "--timeout=1ns"} // this process does the waiting
	query := url.Values{"limit": {"1000"}}
	if c.FromNamespace != nil {
		args = append(args, "--from-namespace="+*c.FromNamespace)
		query.Set("namespace", *c.FromNamespace)
	}
	text, err := c.Ask(ctx, pod.Query{
		Args: args,
		Run:  func(client *pages.Client) ([]byte, error) { return listAsJSON(ctx, client, query) },
	})
	if err != nil && len(text) == 0 { // in the pod, errBehind comes with a listing
		return all, err
	}
	return all, json.Unmarshal(text, &all)
}

// listAsJSON returns the listing of the names that match a query.
func listAsJSON(ctx context.Context, client *pages.Client, query url.Values) ([]byte, error) {
	all := listing{Names: []status.Name{}}
	// A delayed name can become suspicious meanwhile.
	for _, situation := range []status.Situation{status.Delayed, status.Suspicious, status.Taken} {
		query.Set("situation", string(situation))
		if err := all.addPages(ctx, client, maps.Clone(query)); err != nil {
			return nil, err
		}
	}
	needsIt := byName(all.Names)
	all.Waiting = slices.DeleteFunc(all.Waiting, func(n status.Name) bool { return needsIt[keyOf(&n)] != nil })
	return json.Marshal(all)
}

// addPages adds the names that match a query, and can be confirmed.
func (l *listing) addPages(ctx context.Context, client *pages.Client, query url.Values) error {
	for {
		var names page.Names
		if _, err := client.Get(ctx, &names, query, "names"); err != nil {
			return err
		}
		if names.Health.Standby != "" {
			return errors.New(noLeader + names.Health.Standby)
		}
		if !names.Health.HasSynchronized {
			names.SecondsBehind = unknownAge
		}
		l.Lease, l.Delayed, l.SecondsBehind = names.Health.Lease, names.Health.Delayed, max(l.SecondsBehind, names.SecondsBehind)
		l.TakesConfirmations = names.Health.TakesConfirmations
		for _, n := range names.Names {
			l.SeenAt = slices.MaxFunc([]time.Time{l.SeenAt, names.At, n.GroundsSince}, time.Time.Compare)
			if n.Situation == status.Suspicious || n.DeletionBlocked || n.Yielded {
				l.Names = append(l.Names, n)
			} else if len(n.Grounds) > 0 {
				l.Waiting = append(l.Waiting, n)
			}
		}
		if names.Next == "" {
			return nil
		}
		query.Set("after", names.Next)
	}
}

// unknownAge is listing.SecondsBehind if external-dns has not synchronized since the webhook has started or read its configuration.
const unknownAge = math.MaxFloat64

func keyOf(n *status.Name) view.NameInView { return view.NameInView{View: n.View, Host: n.Host} }

func byName(names []status.Name) map[view.NameInView]*status.Name {
	found := make(map[view.NameInView]*status.Name, len(names))
	for i := range names {
		found[keyOf(&names[i])] = &names[i]
	}
	return found
}

// remainingIn returns the names of the listing that a later one still has for the same grounds, and the number of those that now need a
// confirmation for other grounds.
func (l listing) remainingIn(later listing) (same []status.Name, changed int) {
	agreed := byName(l.all())
	for i, n := range later.all() {
		seen := agreed[keyOf(&n)]
		if seen == nil {
			continue
		}
		isUnseen := func(ground string) bool { return !slices.Contains(seen.Grounds, ground) }
		if !slices.ContainsFunc(n.Grounds, isUnseen) && !n.GroundsSince.After(l.SeenAt) {
			same = append(same, *seen)
		} else if i < len(later.Names) {
			changed++
		}
	}
	return same, changed
}

// print writes one table for each effect that a confirmation can have.
func (l listing) print(w io.Writer) {
	var yielded, ofOtherCluster, deleted, shared, changed, published []status.Name
	for _, n := range l.Names {
		switch {
		case n.Yielded:
			yielded = append(yielded, n)
		case n.Situation == status.Taken:
			ofOtherCluster = append(ofOtherCluster, n)
		case n.DeletionBlocked && len(n.Parts) > 1:
			n.Records = n.OwnPart().Records
			shared = append(shared, n)
		case n.DeletionBlocked:
			deleted = append(deleted, n)
		case len(n.Records) > 0:
			changed = append(changed, n)
		default:
			published = append(published, n)
		}
	}
	printTable(w, "These names will be deleted:", deleted)
	printTable(w, "These shared names will lose this cluster's records. Each stays while another cluster serves or protects it:", shared)
	printTable(w, "These names will be deleted, although ANOTHER CLUSTER with the same owner ID may still use them:", ofOtherCluster)
	printTable(w, "These names will get this cluster's records, although ANOTHER CLUSTER with the same owner ID has undone that:", yielded)
	printTable(w, "These names will follow the edited configuration, which can delete or change them:", changed)
	printTable(w, "These names have no record now, and the edited configuration can PUBLISH them:", published)
	printTable(w, "These names will be deleted later. If you confirm that, they go after rails.deleteAfter, and nothing blocks it:", l.Waiting)
}

func printTable(w io.Writer, title string, names []status.Name) {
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
