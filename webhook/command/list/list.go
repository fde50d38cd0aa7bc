// Package list implements `spokedns list`: it prints a row for each name that the running webhooks know.
package list

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/alecthomas/kong"

	"github.com/spokedns/spokedns/internal/plaintext"
	"github.com/spokedns/spokedns/internal/program"
	"github.com/spokedns/spokedns/webhook/command/internal/pod"
	"github.com/spokedns/spokedns/webhook/status"
	"github.com/spokedns/spokedns/webhook/status/report"
)

const about = `List host names: a row for each name of each object, with the answer of each
view, its state, and the reason if it is not well.

    spokedns list -n shop
    spokedns list -A --problems
    spokedns list -A --watch

It asks every webhook in the cluster, with the permissions that explain needs.
Without them, it prints the DNSNames of your namespace.
AGE is the time since the state has begun, or since the records of a published
name have changed. It is "-" if that was before the webhook started.`

// flags are those of the command.
type flags struct {
	Part string `arg:"" optional:"" help:"Only list the host names that contain this text."`

	AllNamespaces bool   `short:"A" env:"-" help:"List the names of all namespaces, and those that no object requests."`
	Problems      bool   `env:"-" help:"Only list the names that have a problem."`
	Output        string `short:"o" env:"-" default:"text" enum:"text,wide,json,yaml" help:"What to print: text, json, yaml, or wide for all records and the advice."`
	NoHeaders     bool   `env:"-" help:"Omit the first line of the table."`
	Watch         bool   `short:"w" env:"-" help:"After the list, print each row that changes."`
	Relay         bool   `env:"-" hidden:""` // in the webhook's pod: print its response

	pod.Connection
	WebhookNamespace string `env:"-" placeholder:"NAME" group:"Kubernetes" help:"Only ask the webhooks in this namespace."`

	Version kong.VersionFlag `env:"-" help:"Print the version and exit."`
}

// adaptHelp replaces the help of the flags of pod.Connection, because --namespace selects the webhook in all other commands.
func adaptHelp(k *kong.Kong) error {
	help := map[string]string{
		"namespace": "Namespace of the objects. Default: that of the context, or all for a webhook outside a cluster.",
		"pod":       "Only ask this pod of a webhook.",
	}
	for _, flag := range k.Model.Flags {
		flag.Help = cmp.Or(help[flag.Name], flag.Help)
	}
	return nil
}

// Run prints the names that the running webhooks know. Problems of names are no error.
func Run(ctx context.Context, version string, args []string, stdout, stderr io.Writer) error {
	var f flags
	command := program.Flags{Name: "spokedns list", About: about, Version: version, Stdout: stdout, Stderr: stderr}
	p, err := command.Parser(&f, kong.PostBuild(adaptHelp))
	if err != nil {
		return err
	}
	if parsed, err := p.Parse(args); err != nil || parsed == nil { // nil after --help or --version
		return err
	}

	from := &webhooks{connection: f.Connection, version: version}
	from.connection.Namespace = f.WebhookNamespace
	ofContext, err := from.find(ctx)
	if err != nil {
		return err
	}
	// A watch also needs the rows whose problem has ended.
	wanted := selection{part: f.Part, onlyProblems: f.Problems && !f.Watch}
	if !f.AllNamespaces {
		wanted.namespace = cmp.Or(f.Namespace, ofContext)
	}
	if f.Relay {
		return from.relay(ctx, wanted, stdout)
	}
	return f.show(ctx, from.rowsOrDNSNames(stderr), wanted, stdout, stderr)
}

// show prints the rows of a source. If only some of them can be read, it prints those, and returns an error.
func (f *flags) show(ctx context.Context, from source, wanted selection, stdout, stderr io.Writer) error {
	all, readErr := from(ctx, wanted)
	if readErr != nil && len(all.items) == 0 {
		return readErr
	}
	shown := all
	if f.Problems {
		shown.items = slices.DeleteFunc(slices.Clone(all.items), func(i item) bool { return !i.IsProblem })
	}
	out := &printer{out: stdout, format: f.Output, hasNamespaces: wanted.namespace == "", omitsHeader: f.NoHeaders, isStream: f.Watch}
	if err := out.print(shown, time.Now()); err != nil {
		return err
	}
	if len(shown.items) == 0 && out.isTable() {
		fmt.Fprintln(stderr, f.nothingFound(wanted.namespace))
	}
	if f.Problems && out.isTable() {
		noteOutside(all.items, stderr)
	}
	if f.Watch {
		w := watch{from: from, wanted: wanted, onlyProblems: f.Problems, out: out, stderr: stderr}
		return w.run(ctx, all.items, readErr)
	}
	if readErr != nil {
		return errors.Join(errors.New("the list is incomplete"), readErr)
	}
	return nil
}

// noteOutside names the hosts that are in no zone, and have no problem, because another installation may have their zone.
func noteOutside(items []item, to io.Writer) {
	var hosts []string
	for i := range items {
		if row := &items[i]; row.State == status.Outside && !row.IsProblem {
			hosts = append(hosts, row.Host)
		}
	}
	if hosts != nil {
		fmt.Fprintln(to, plaintext.Line("In no zone, which may be intended: "+report.ListHosts(slices.Compact(hosts))))
	}
}

func (f *flags) nothingFound(namespace string) string {
	text := "No names found"
	if f.Problems {
		text = "No names with a problem found"
	}
	if namespace != "" {
		text += " in " + plaintext.Line(namespace) + " namespace"
	}
	return text + "."
}
