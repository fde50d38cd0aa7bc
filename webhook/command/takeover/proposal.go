package takeover

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"sigs.k8s.io/external-dns/plan"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/command/internal/adoption"
	"github.com/spokedns/spokedns/webhook/dryrun/preview"
)

// proposal contains the changes that the user has to confirm.
type proposal struct {
	names     []adoption.Name // the requested names that external-dns does not own
	taken     int             // how many of them it will own
	changes   *plan.Changes   // the changes of their ownership records
	shared    []sharedZone
	deletions []deletion
}

// propose finds the changes. It prints the deletions, and the names that are left.
func (t *takeover) propose(ctx context.Context, opts *flags, stdout io.Writer) (*proposal, error) {
	names, changes, err := adoption.Find(ctx, t.Session, t.fromOwner, opts.SkipUnowned, t.selected.patterns...)
	if err != nil {
		return nil, err
	}
	zones, err := t.Zones(ctx)
	if err != nil {
		return nil, err
	}
	// If only other owner IDs have names, the user has probably not selected the right external-dns.
	if wrongOwnerHint := t.OtherOwner(zones); wrongOwnerHint != "" && t.fromOwner == "" {
		return nil, errors.New(wrongOwnerHint)
	}
	// removeHeartbeats still needs the zones when their copies are gone.
	for i := range t.Configuration().Views {
		t.zoneNames = append(t.zoneNames, t.ZoneCopy(i).Names())
	}
	if err := t.checkNotRunning(ctx, opts.Stopped, stdout); err != nil {
		return nil, err
	}

	p := &proposal{names: names, changes: changes}
	p.shared, err = t.findShared(ctx, time.Now())
	if err != nil {
		return nil, err
	}
	if opts.Delete {
		if p.deletions, err = t.findUnrequested(ctx, time.Now(), stdout); err != nil {
			return nil, err
		}
	}

	for _, n := range p.names {
		if !canTake(n) {
			fmt.Fprintf(stdout, "%s %s is left: %s\n", n.View, n.Host, n.Left)
			continue
		}
		p.taken++
		for _, r := range n.Kept {
			fmt.Fprintf(stdout, "%s %s %s %s stays, but is never updated, because the view has no address of that family for the name. "+
				"Add one, and run this command again, or delete the record.\n", n.View, n.Host, r.Type, strings.Join(r.Values, " "))
		}
	}
	return p, nil
}

// canTake reports whether there is no reason to leave a name as it is.
func canTake(n adoption.Name) bool { return n.Left == "" }

func (t *takeover) showNothingToDo(stdout io.Writer) {
	if t.selected.isAll() {
		fmt.Fprintln(stdout, "No names to take over: external-dns owns every other requested name, or the name does not exist in DNS yet.")
	} else { // the reason for each name is already printed
		fmt.Fprintln(stdout, "No names to take over.")
	}
	if t.fromOwner != "" {
		fmt.Fprintf(stdout, "If you expected names of %q, `spokedns doctor` lists the owner IDs in the zones.\n", t.fromOwner)
	}
}

// rehearse takes the names over in the copies of the zones, and prints the result. If that fails for all names, only the other changes
// remain in the proposal.
func (t *takeover) rehearse(ctx context.Context, p *proposal, stdout io.Writer) error {
	if p.taken == 0 {
		return nil
	}
	unownedBefore := len(t.Unowned())
	if err := t.tryInCopies(ctx, p.names, p.changes, stdout); err != nil {
		return err
	}
	if tookAnyName := len(t.Unowned()) != unownedBefore; tookAnyName {
		return nil
	}
	if len(p.shared)+len(p.deletions) == 0 {
		return errors.New("none of them can be taken over")
	}
	p.taken = 0
	return nil
}

// showShared prints what happens to the shared names of the other owner.
func (t *takeover) showShared(p *proposal, stdout io.Writer) {
	for _, zone := range p.shared {
		zone.show(stdout, t.Configuration().Views[zone.view].Name, t.fromOwner, t.ExternalDNS.OwnerID())
	}
}

// apply makes the changes in the zones themselves.
func (t *takeover) apply(ctx context.Context, p *proposal, stdout io.Writer) error {
	for _, zone := range p.shared {
		if err := t.removeShared(ctx, zone); err != nil {
			return err
		}
		fmt.Fprintf(stdout, "Cluster %s was removed from %s.\n",
			t.fromOwner, preview.Counted(len(zone.removals), "shared name", "shared names"))
	}
	for _, d := range p.deletions {
		applyErr := t.Backend(d.view).Apply(ctx, d.zone, d.changes)
		if err := cmp.Or(applyErr, t.allServersRespond(d.view, d.zone)); err != nil {
			return fmt.Errorf("only some of the names may have been deleted. Run this command again to see the others: %w", err)
		}
		fmt.Fprintf(stdout, "Deleted %s from zone %s of view %s.\n",
			preview.Counted(len(backend.Units(d.changes)), "name", "names"), d.zone, t.Configuration().Views[d.view].Name)
	}
	if p.taken > 0 {
		if err := t.write(ctx, p.names, p.changes); err != nil {
			return err
		}
		fmt.Fprintf(stdout, "%s to owner %s now.\n", preview.Counted(p.taken, "name belongs", "names belong"), t.ExternalDNS.OwnerID())
	}
	return t.removeHeartbeats(ctx)
}
