// Package explain implements `spokedns explain`: it prints what a running webhook reports about a host name.
package explain

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/alecthomas/kong"

	"github.com/spokedns/spokedns/internal/program"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/command/internal/pages"
	"github.com/spokedns/spokedns/webhook/command/internal/pod"
	"github.com/spokedns/spokedns/webhook/page"
)

const about = `Explain a host name: its records and state in each view of a running webhook,
and the reasons.

    spokedns explain www.example.org
    spokedns explain www.example.org --url=http://localhost:8080
    spokedns explain ingress/shop/front -n dns --wait=60s

The first runs in the webhook's pod, with kubectl exec. If that fails, it needs
permission to get pods/proxy and the webhook's Lease, and an API server that can
reach the pod. The last waits until DNS returns what the object specifies now,
and fails with the reason if it does not. Without these permissions, it reads
the DNSNames of your namespace. As with kubectl, -n can also be the namespace of
the object, as in ingress/front -n shop.`

// explanation contains the flags and arguments of the command.
type explanation struct {
	Name   string        `arg:"" help:"Host name, or an object that requests host names: KIND/NAMESPACE/NAME."`
	Output string        `short:"o" env:"-" default:"text" enum:"text,json" help:"What to print, text or json."`
	Wait   time.Duration `env:"-" placeholder:"TIME" help:"Longest time to wait until every view that should publish the name answers it. If one does not, the command fails."`

	pod.Connection

	Version kong.VersionFlag `env:"-" help:"Print the version and exit."`
}

// Run prints what a running webhook reports about a name, or about the names of an object. A name outside of all zones is an error.
func Run(ctx context.Context, version string, args []string, stdout, stderr io.Writer) error {
	var e explanation
	p, err := program.Flags{Name: "spokedns explain", About: about, Version: version, Stdout: stdout, Stderr: stderr}.Parser(&e)
	if err != nil {
		return err
	}
	if parsed, err := p.Parse(args); err != nil || parsed == nil { // nil after --help or --version
		return err
	}

	e.Name = strings.Trim(strings.TrimSpace(e.Name), ".")
	if kind, name, _ := strings.Cut(e.Name, "/"); e.Namespace != "" && name != "" && !strings.Contains(name, "/") {
		e.Name = kind + "/" + e.Namespace + "/" + name
	}
	object, err := parseSubject(e.Name)
	if err != nil {
		return err
	}

	ofObjects := cmp.Or(object.Namespace, e.Namespace) // locate can reset the flag
	webhookPod := e.locate(ctx, version, object, stderr)
	defer e.printDNSRecords(ctx, webhookPod, stdout)
	var team *teamView // set once the webhook turns out to be out of the user's reach
	text, err := repeat(ctx, e.Wait, func(remaining time.Duration) ([]byte, error) {
		if team == nil {
			text, err := e.Ask(ctx, pod.Query{
				Args: []string{"explain", e.Name, "--output=" + e.Output, "--wait=" + remaining.String()},
				Run:  func(client *pages.Client) ([]byte, error) { return e.explain(ctx, client, object) },
				Wait: remaining,
			})
			if team = e.teamViewAfter(ctx, err, object, ofObjects); team == nil {
				return text, err
			}
		}
		return team.explain(ctx)
	})
	_, writeErr := stdout.Write(text)
	return cmp.Or(writeErr, err)
}

// locate returns the pod of the webhook, or nil. --namespace may be that of the user's objects instead of the webhook's. With --wait, that
// is only assumed for the object's own namespace, so that a pipeline does not pass with the answer of another installation.
func (e *explanation) locate(ctx context.Context, version string, object claim.Ref, stderr io.Writer) *pod.Pod {
	given := e.Namespace
	isHost := object.Namespace == ""
	mayBeOfObjects := given == object.Namespace || isHost && e.Wait == 0
	if !mayBeOfObjects {
		return e.Locate(ctx, version)
	}
	found := e.LocateBeyondNamespace(ctx, version)
	if found != nil && given != "" && found.Namespace != given {
		fmt.Fprintf(stderr, "Namespace %s has no webhook, so pod %s/%s is asked.\n", given, found.Namespace, found.Name)
	}
	return found
}

// parseSubject checks the command's argument, and returns the object that it names. For a host name, the result has no Namespace.
func parseSubject(name string) (claim.Ref, error) {
	object, isRef := claim.ParseRef(name)
	isObject := isRef && object.Namespace != ""
	isHost := name != "" && !strings.Contains(name, "/")
	if !isHost && !isObject {
		return claim.Ref{}, fmt.Errorf(
			"%q: must be a host name, or an object as KIND/NAMESPACE/NAME, for example www.example.org or ingress/shop/front", name)
	}
	return object, nil
}

// explainedHost is the explanation of a host, and its JSON.
type explainedHost struct {
	page.Explanation
	json []byte
}

// explain returns the output for the name, or for all names of an object.
func (e *explanation) explain(ctx context.Context, client *pages.Client, object claim.Ref) ([]byte, error) {
	requested := page.Hosts{Object: object, Hosts: []string{e.Name}}
	if isObject := object.Namespace != ""; isObject {
		if _, err := client.Get(ctx, &requested, nil, "objects", object.Kind, object.Namespace, object.Name); err != nil {
			return nil, err
		}
	}
	query := url.Values{}
	if e.Wait > 0 {
		query.Set("nameServers", "true")
	}
	all := make([]explainedHost, len(requested.Hosts))
	for i, host := range requested.Hosts {
		var err error
		if all[i].json, err = client.Get(ctx, &all[i].Explanation, query, "names", url.PathEscape(host)); err != nil {
			return nil, err
		}
	}
	return e.combine(requested, all)
}

// combine returns the output for the explanations of the requested hosts. With --wait, a missing name is an error, too.
func (e *explanation) combine(requested page.Hosts, all []explainedHost) ([]byte, error) {
	var out bytes.Buffer
	missing, excluded := requested.Mistakes, false
	for _, name := range all {
		missing = slices.Concat(missing, name.Missing(), name.Denied(requested.Object))
		excluded = excluded || len(name.Excluded()) > 0
		if e.Output == "json" {
			out.Write(name.json)
			continue
		}
		for _, denial := range name.Denied(requested.Object) { // the name itself may be published, for another object
			fmt.Fprintf(&out, "%s may not use %s in %s\n", requested.Object, page.Plain(name.Host), page.Plain(denial))
		}
		if err := name.Text(&out); err != nil {
			return nil, err
		}
	}
	for _, host := range requested.Outside {
		if e.Output == "text" {
			fmt.Fprintf(&out, "\n%s is in no zone of the views, so this webhook does not support it\n", page.Plain(host))
		}
	}

	switch why := strings.Join(missing, "; "); {
	case len(missing) == 0 || e.Wait == 0:
		return out.Bytes(), nil
	case excluded:
		return out.Bytes(), fmt.Errorf("%w: %s", errExcluded, why)
	default:
		return out.Bytes(), e.notInTime(why)
	}
}

func (e *explanation) notInTime(why string) error {
	return fmt.Errorf("not published within %s: %s", e.Wait, why)
}
