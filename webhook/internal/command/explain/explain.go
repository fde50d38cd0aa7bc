// Package explain implements `spokedns explain`: it prints what a running webhook reports about a host name.
package explain

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/alecthomas/kong"

	"github.com/spokedns/spokedns/internal/sleep"
	"github.com/spokedns/spokedns/listwatch"
	"github.com/spokedns/spokedns/program"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/internal/command/internal/pages"
	"github.com/spokedns/spokedns/webhook/page"
)

const about = `Explain a host name: its records and state in each view of a running webhook,
and the reasons.

    spokedns explain www.example.org
    spokedns explain www.example.org --url=http://localhost:8080
    spokedns explain ingress/shop/front -n dns --wait=60s

The first uses the kubeconfig like kubectl, and needs permission to get
pods/proxy, or pods/exec if the pages listen on 127.0.0.1. The last waits until
DNS returns what the object specifies now, and fails with the reason if it does
not. Without these permissions, an object is explained from its Events.`

// explanation contains the flags and arguments of the command.
type explanation struct {
	Name   string        `arg:"" help:"Host name, or an object that requests host names: KIND/NAMESPACE/NAME."`
	Output string        `short:"o" env:"-" default:"text" enum:"text,json" help:"What to print, text or json."`
	Wait   time.Duration `env:"-" placeholder:"TIME" help:"Longest time to wait until every view that should publish the name answers it. If one does not, the command fails."`

	pages.Connection

	Version kong.VersionFlag `env:"-" help:"Print the version and exit."`
}

// retryInterval is the time between two requests with --wait.
const retryInterval = time.Second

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
	object, err := parseSubject(e.Name)
	if err != nil {
		return err
	}

	webhookPod := e.Locate(ctx, version)
	defer e.printDNSRecords(ctx, webhookPod, stdout)
	if webhookPod != nil && !webhookPod.ServesPagesAt(e.Port) {
		return e.runInPod(ctx, webhookPod, stdout, stderr)
	}

	known, err := e.askUntilPublished(ctx, object)
	if isForbidden(err) {
		if object.Namespace == "" || e.Output != "text" || e.Wait > 0 {
			return fmt.Errorf("%w. Without this permission, only name your object, such as ingress/NAMESPACE/NAME, to get its Events", err)
		}
		return e.explainFromEvents(ctx, object, stdout)
	}
	if err != nil {
		return err
	}
	if _, err := stdout.Write(known.text); err != nil {
		return err
	}
	if len(known.missing) == 0 || e.Wait == 0 {
		return nil
	}
	why := strings.Join(known.missing, "; ")
	if known.final {
		return fmt.Errorf("not published, and waiting does not change that: %s", why)
	}
	return fmt.Errorf("not published within %s: %s", e.Wait, why)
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

// knownNames is the webhook's response about the requested names.
type knownNames struct {
	text    []byte   // the output
	missing []string // why names are not published yet
	final   bool     // waiting does not change the result
}

// askUntilPublished repeats ask for the time of --wait, as long as that can help. It returns the last result.
func (e *explanation) askUntilPublished(ctx context.Context, object claim.Ref) (knownNames, error) {
	began := time.Now()
	for {
		known, err := e.ask(ctx, object)
		isPublished := err == nil && len(known.missing) == 0
		if isPublished || known.final || time.Since(began) >= e.Wait {
			return known, err
		}
		if sleep.For(ctx, retryInterval) != nil {
			return known, err
		}
	}
}

// ask requests the name, or all names of an object, from the webhook.
func (e *explanation) ask(ctx context.Context, object claim.Ref) (knownNames, error) {
	client, err := e.Connect(ctx)
	if err != nil {
		return knownNames{}, err
	}
	requested := page.Hosts{Object: object, Hosts: []string{e.Name}}
	if isObject := object.Namespace != ""; isObject {
		if _, err := client.Get(ctx, &requested, nil, "objects", object.Kind, object.Namespace, object.Name); err != nil {
			return knownNames{final: isNotFound(err)}, err
		}
	}
	return e.askAboutHosts(ctx, client, requested)
}

// askAboutHosts requests the explanation of each host, and combines the responses.
func (e *explanation) askAboutHosts(ctx context.Context, client *pages.Client, requested page.Hosts) (knownNames, error) {
	var out bytes.Buffer
	var missing []string
	excluded := false
	for _, host := range requested.Hosts {
		var explained page.Explanation
		query := url.Values{}
		if e.Wait > 0 {
			query.Set("nameServers", "true")
		}
		body, err := client.Get(ctx, &explained, query, "names", url.PathEscape(host))
		if err != nil {
			return knownNames{final: isNotFound(err)}, err
		}
		missing = append(missing, explained.Missing()...)
		missing = append(missing, explained.Denied(requested.Object)...)
		excluded = excluded || len(explained.Excluded()) > 0
		if e.Output == "json" {
			out.Write(body)
			continue
		}
		for _, denial := range explained.Denied(requested.Object) { // the name itself may be published, for another object
			fmt.Fprintf(&out, "%s may not use %s in %s\n", requested.Object, page.Plain(host), page.Plain(denial))
		}
		if err := explained.Text(&out); err != nil {
			return knownNames{}, err
		}
	}
	for _, host := range requested.Outside {
		if e.Output == "text" {
			fmt.Fprintf(&out, "\n%s is in no zone of the views, so this webhook does not support it\n", host)
		}
	}
	return knownNames{text: out.Bytes(), missing: missing, final: excluded}, nil
}

func isForbidden(err error) bool { return listwatch.Refused(err, http.StatusForbidden) }

func isNotFound(err error) bool { return errors.As(err, new(page.NotFound)) }
