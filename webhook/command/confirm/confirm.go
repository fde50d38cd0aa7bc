// Package confirm implements `spokedns confirm`: it releases the deletions and changes that a running webhook takes for a mistake.
package confirm

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/alecthomas/kong"
	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/spokedns/spokedns/internal/program"
	"github.com/spokedns/spokedns/internal/sleep"
	"github.com/spokedns/spokedns/webhook/command/internal/pod"
	"github.com/spokedns/spokedns/webhook/dryrun/preview"
	"github.com/spokedns/spokedns/webhook/page"
	"github.com/spokedns/spokedns/webhook/server/commandline"
	"github.com/spokedns/spokedns/webhook/status"
	"github.com/spokedns/spokedns/webhook/view"
)

const about = `Confirm deletions and changes that look like a mistake to the running webhook.

    spokedns confirm
    spokedns confirm --from-namespace=previews
    spokedns confirm --target=fiber

The webhook keeps the records if very many names would be deleted at once, if an
edited rule or filter seems to be wrong, or if another cluster with the same owner
ID may have created them. This command waits for external-dns's next
synchronization, lists these names and the deletions that still wait for their
delay, asks, and releases exactly the listed changes. It finds the webhook like
spokedns explain, and also needs permission to get and update its Lease.`

// command contains the flags of the command.
type command struct {
	FromNamespace *string       `env:"-" placeholder:"NAME" help:"Only the names of the objects in this namespace."`
	Target        *string       `env:"-" placeholder:"NAME" help:"Instead of confirming names, end the return delay of this target, without asking."`
	Yes           bool          `short:"y" env:"-" help:"Do not ask."`
	Output        string        `short:"o" env:"-" default:"text" enum:"text,json" help:"What to print, text or json. With json, the names are only listed."`
	Timeout       time.Duration `env:"-" placeholder:"TIME" default:"2m" help:"Longest time to wait for external-dns's next synchronization, and then until the webhook has released the names."`

	pod.Connection

	Version kong.VersionFlag `env:"-" help:"Print the version and exit."`
}

// Run runs the command. It confirms nothing without a yes.
func Run(ctx context.Context, version string, args []string, stdin io.Reader, stdout, stderr io.Writer) error {
	var c command
	p, err := program.Flags{Name: "spokedns confirm", About: about, Version: version, Stdout: stdout, Stderr: stderr}.Parser(&c)
	if err != nil {
		return err
	}
	if parsed, err := p.Parse(args); err != nil || parsed == nil { // nil after --help or --version
		return err
	}
	if c.Yes && c.Output == "json" {
		return errors.New("--yes: cannot be combined with --output=json, which only lists the names")
	}

	if c.FromNamespace != nil && len(validation.IsDNS1123Label(*c.FromNamespace)) > 0 { // an unset variable must not select all names
		return fmt.Errorf("--from-namespace: %q: must be the name of one namespace", *c.FromNamespace)
	}
	if c.Timeout <= 0 {
		return fmt.Errorf("--timeout: %s: must be more than 0s", c.Timeout)
	}

	if c.Target != nil && (c.FromNamespace != nil || c.Output == "json") {
		return errors.New("--target: cannot be combined with --from-namespace or --output=json, which are for names")
	}

	c.Locate(ctx, version)
	if c.Target != nil {
		return c.endDelay(ctx, *c.Target, stdout)
	}
	listed, err := c.listCurrent(ctx, stderr)
	switch {
	case err != nil && !errors.Is(err, errBehind):
		return err
	case c.Output == "json":
		return cmp.Or(json.NewEncoder(stdout).Encode(listed), err)
	case len(listed.Names) > 0: // these can be confirmed, even if there may be more
		return cmp.Or(c.confirm(ctx, listed, stdin, stdout), err)
	case err != nil:
		return err
	case len(listed.Waiting) > 0: // they are deleted anyway, so the command does not fail without a yes or a permission
		if err := c.confirm(ctx, listed, stdin, stdout); err != nil {
			fmt.Fprintf(stderr, "Warning: %v. No name needs a confirmation now, but further deletions can block the listed ones.\n", err)
		}
		return nil
	}
	return c.reportNothing(ctx, stdout)
}

// confirm shows the names, asks, and releases them.
func (c *command) confirm(ctx context.Context, listed listing, stdin io.Reader, stdout io.Writer) error {
	listed.print(stdout)
	store, err := c.openStore(ctx, listed)
	if err != nil {
		return err
	}
	count := preview.Counted(len(listed.all()), "change", "changes")
	if !c.Yes && !commandline.Ask("Confirm "+count+"?", stdin, stdout) {
		return errors.New("nothing was confirmed")
	}
	return c.release(ctx, store, listed, stdout)
}

// endDelay ends the return delay of a target, and waits until the webhook has done so.
func (c *command) endDelay(ctx context.Context, target string, stdout io.Writer) error {
	listed, err := c.list(ctx)
	if err != nil {
		return err
	}
	if !slices.Contains(listed.Delayed, target) {
		return fmt.Errorf("--target: %q: must be a target that was down, works again, and waits for its return. Waiting now: %s",
			target, cmp.Or(strings.Join(listed.Delayed, ", "), "none"))
	}
	store, err := c.openLease(ctx, listed.Lease)
	if err == nil {
		err = store.describe(store.Release(ctx, store.user, target))
	}
	if err != nil {
		return err
	}
	for deadline := time.Now().Add(c.Timeout); time.Now().Before(deadline) && sleep.For(ctx, pollInterval) == nil; {
		if listed, err = c.list(ctx); err == nil && !slices.Contains(listed.Delayed, target) { // the leader may change, so errors are retried
			fmt.Fprintf(stdout, "Target %s no longer waits.\n", target)
			return nil
		}
	}
	return errors.Join(err, fmt.Errorf("the request is in Lease %s, but target %s still waits. Run `spokedns doctor`", store.name, target))
}

// reportNothing says that no name is listed. A misspelled namespace must not look as if no confirmation were needed.
func (c *command) reportNothing(ctx context.Context, stdout io.Writer) error {
	if c.FromNamespace == nil {
		fmt.Fprintln(stdout, "No name needs a confirmation.")
		return nil
	}
	fmt.Fprintf(stdout, "No name of namespace %q needs a confirmation.\n", *c.FromNamespace)
	c.FromNamespace = nil
	others, err := c.list(ctx)
	if len(others.Names) > 0 {
		fmt.Fprintf(stdout, "Names of other namespaces do, such as %s. To list them, omit --from-namespace.\n", page.Plain(others.Names[0].Host))
	}
	return err
}

// pollInterval is the time between two listings while the command waits for the webhook.
const pollInterval = time.Second

// release confirms the names that are still listed for the same grounds, and waits until the webhook has released them. If they do not all
// fit into the Lease, it adds more whenever the webhook has made room.
func (c *command) release(ctx context.Context, store store, agreed listing, stdout io.Writer) error {
	start := time.Now()
	deadline := start.Add(c.Timeout)
	isStored := map[view.NameInView]bool{}
	for {
		waited := time.Since(start)
		current, err := c.list(ctx)
		left, changed := agreed.remainingIn(current)
		isDone := err == nil && current.showsChangesOf(waited) && len(left) == 0
		unstored := slices.DeleteFunc(left, func(n status.Name) bool { return isStored[keyOf(&n)] })
		added, addErr := store.addAsManyAsFit(ctx, unstored, agreed.SeenAt)
		for i := range added {
			isStored[keyOf(&added[i])], deadline = true, time.Now().Add(c.Timeout)
		}

		switch {
		case addErr != nil:
			return addErr
		case isDone && changed > 0:
			return fmt.Errorf("the objects or rules have changed since the names were listed, so %s another confirmation. "+
				"Run this command again", preview.Counted(changed, "name needs", "names need"))
		case isDone && len(isStored) == 0:
			fmt.Fprintln(stdout, "None of them needs a confirmation any more.")
			return nil
		case isDone:
			fmt.Fprintf(stdout, "The webhook has released %s.\n", preview.Counted(len(isStored), "change", "changes"))
			return nil
		case time.Now().After(deadline) || sleep.For(ctx, pollInterval) != nil: // the leader may change, so errors are retried
			return errors.Join(err, fmt.Errorf("%d of %d changes are confirmed in %s, but the webhook has not released them all yet. "+
				"It does that in external-dns's next synchronization. Run this command again to see what is left",
				len(isStored), len(agreed.all()), store))
		}
	}
}
