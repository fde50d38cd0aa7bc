// Package explain implements `spokedns explain`: it prints what a running webhook reports about a host name.
package explain

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"strings"
	"time"

	"github.com/alecthomas/kong"
	"k8s.io/client-go/rest"

	"github.com/spokedns/spokedns/internal/sleep"
	"github.com/spokedns/spokedns/program"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/internal/command/internal/pod"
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
not.`

// explanation contains the flags and arguments of the command.
type explanation struct {
	Name   string        `arg:"" help:"Host name, or an object that requests host names: KIND/NAMESPACE/NAME."`
	Output string        `short:"o" env:"-" default:"text" enum:"text,json" help:"What to print, text or json."`
	Wait   time.Duration `env:"-" placeholder:"TIME" help:"Longest time to wait until every view that should publish the name answers it. If one does not, the command fails."`
	Listen string        `name:"pages-listen" env:"PAGES_LISTEN" hidden:""` // in a pod of the chart
	URL    string        `name:"url" env:"-" placeholder:"URL" help:"Address of the webhook's pages. Default: the pod of the chart, unless no Kubernetes flag is given and a webhook responds at http://127.0.0.1:8080."`

	Plugin bool `env:"-" hidden:""` // started by kubectl, so it connects through the API server

	program.Kubernetes
	Namespace string `short:"n" env:"-" placeholder:"NAME" group:"Kubernetes" help:"Namespace of the webhook. Default: default, or the only one that has a webhook."`
	Pod       string `env:"-" placeholder:"NAME" group:"Kubernetes" help:"Its pod. Default: the pod of the chart."`
	Service   string `env:"-" placeholder:"NAME" group:"Kubernetes" help:"Its Service, instead of a pod."`
	Port      int    `env:"-" placeholder:"PORT" default:"8080" group:"Kubernetes" help:"Port of its pages."`

	Version kong.VersionFlag `env:"-" help:"Print the version and exit."`

	userAgent string
}

const (
	// responseTimeout is how long the webhook may take to respond, because it queries DNS servers.
	responseTimeout = 15 * time.Second
	// retryInterval is the time between two requests with --wait.
	retryInterval = time.Second
)

// Run prints what a running webhook reports about a name, or about the names of an object. A name outside of all zones is an error.
func Run(ctx context.Context, version string, args []string, stdout, stderr io.Writer) error {
	e := explanation{userAgent: "spokedns-webhook/" + version}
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

	if !e.Plugin && e.isOnlyInCluster(ctx) {
		e.Plugin = true // connect through the API server, as if kubectl had started the command
	}
	webhookPod, _ := e.findPod(ctx) // e.ask reports the error
	defer e.printDNSRecords(ctx, webhookPod, stdout)
	if webhookPod != nil && !webhookPod.ServesPagesAt(e.Port) {
		return e.runInPod(ctx, webhookPod, stdout, stderr)
	}

	known, err := e.askUntilPublished(ctx, object)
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
	connecting, cancel := context.WithTimeout(ctx, responseTimeout)
	defer cancel()
	client, base, err := e.connect(connecting)
	if err != nil {
		return knownNames{}, err
	}
	requested := page.Hosts{Object: object, Hosts: []string{e.Name}}
	if isObject := object.Namespace != ""; isObject {
		if _, err := fetchInto(ctx, client, base.JoinPath("objects", object.Kind, object.Namespace, object.Name), &requested); err != nil {
			return knownNames{final: isNotFound(err)}, err
		}
	}
	return e.askAboutHosts(ctx, client, base, requested)
}

// askAboutHosts requests the explanation of each host from the pages at base, and combines the responses.
func (e *explanation) askAboutHosts(ctx context.Context, client *http.Client, base *url.URL, requested page.Hosts) (knownNames, error) {
	var out bytes.Buffer
	var missing []string
	excluded := false
	for _, host := range requested.Hosts {
		var explained page.Explanation
		address := base.JoinPath("names", url.PathEscape(host))
		if e.Wait > 0 {
			address.RawQuery = "nameServers=true"
		}
		body, err := fetchInto(ctx, client, address, &explained)
		if err != nil {
			return knownNames{final: isNotFound(err)}, err
		}
		missing = append(missing, explained.Missing()...)
		missing = append(missing, explained.Denied(requested.Object)...)
		excluded = excluded || len(explained.Excluded()) > 0
		if e.Output == "json" {
			out.Write(body)
		} else if err := explained.Text(&out); err != nil {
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

// throughAPI reports whether to connect to the webhook through the API server. In a pod of the webhook, that needs --kubeconfig.
func (e *explanation) throughAPI() bool {
	if e.URL != "" {
		return false
	}
	if e.Plugin || e.Kubeconfig != "" {
		return true
	}
	inPod := os.Getenv("KUBERNETES_SERVICE_HOST") != ""
	hasKubernetesFlag := e.Context != "" || e.Namespace != "" || e.Pod != "" || e.Service != ""
	return hasKubernetesFlag && !inPod
}

// localAddress is that of the pages in a pod, or with kubectl port-forward.
const localAddress = "127.0.0.1:8080"

// isOnlyInCluster reports whether no flag names the webhook, none runs on this computer, and the user has a kubeconfig.
func (e *explanation) isOnlyInCluster(ctx context.Context) bool {
	if e.URL != "" || e.Listen != "" || e.throughAPI() || os.Getenv("KUBERNETES_SERVICE_HOST") != "" {
		return false
	}
	if _, err := e.Config(e.userAgent); err != nil {
		return false
	}
	var local page.Names
	_, err := fetchInto(ctx, &http.Client{}, &url.URL{Scheme: "http", Host: localAddress, Path: "/names", RawQuery: "limit=1"}, &local)
	isWebhook := err == nil && len(local.Health.Backends) > 0 // another program may have the port
	return !isWebhook
}

// connect returns a client for the webhook's pages, and their URL.
func (e *explanation) connect(ctx context.Context) (*http.Client, *url.URL, error) {
	if e.throughAPI() {
		return e.connectThroughAPI(ctx)
	}
	given := cmp.Or(e.URL, "http://"+cmp.Or(e.Listen, localAddress))
	base, err := url.Parse(given)
	if err != nil || base.Host == "" || !isHTTP(base) {
		return nil, nil, fmt.Errorf("--url: %q: must be an address like http://127.0.0.1:8080", given)
	}
	return &http.Client{}, base, nil
}

// connectThroughAPI returns a client for the API server, and the URL of its proxy to the webhook's Service or pod.
func (e *explanation) connectThroughAPI(ctx context.Context) (*http.Client, *url.URL, error) {
	cfg, err := e.Config(e.userAgent)
	if err != nil {
		return nil, nil, err
	}
	client, err := rest.HTTPClientFor(cfg)
	if err != nil {
		return nil, nil, err
	}
	server, _, err := rest.DefaultServerUrlFor(cfg)
	if err != nil {
		return nil, nil, err
	}

	resource, name := "services", e.Service
	if name == "" {
		resource, name = "pods", e.Pod
	}
	namespace := cmp.Or(e.Namespace, "default")
	webhookPod, err := e.findPod(ctx)
	if err != nil {
		return nil, nil, err
	}
	if webhookPod != nil {
		namespace, name = webhookPod.Namespace, webhookPod.Name
	}
	return client, server.JoinPath("api", "v1", "namespaces", namespace, resource, fmt.Sprintf("%s:%d", name, e.Port), "proxy"), nil
}

func isNotFound(err error) bool { return errors.As(err, new(page.NotFound)) }

func isHTTP(u *url.URL) bool { return u.Scheme == "http" || u.Scheme == "https" }

// findPod returns the pod to connect to. It is nil if flags name a Service, or a pod that cannot be listed.
func (e *explanation) findPod(ctx context.Context) (webhookPod *pod.Pod, err error) {
	if e.throughAPI() && e.Service == "" {
		webhookPod, err = pod.Find(ctx, e.Kubernetes, e.userAgent, e.Namespace, e.Pod)
		if e.Pod != "" {
			err = nil // a named pod can be reached without the permission to list pods
		}
	}
	return webhookPod, err
}

// fetchInto requests JSON from a webhook, and decodes it into v.
func fetchInto(ctx context.Context, client *http.Client, from *url.URL, v any) ([]byte, error) {
	body, err := fetch(ctx, client, from)
	if err != nil {
		return nil, err
	}
	if err := json.Unmarshal(body, v); err != nil {
		return nil, fmt.Errorf("%s: the response is not from a webhook: %w", from.Redacted(), err)
	}
	return body, nil
}

// fetch returns the body of a response. An error response is returned as an error with its message.
func fetch(ctx context.Context, client *http.Client, from *url.URL) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, responseTimeout)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, from.String(), nil)
	if err != nil {
		return nil, err
	}
	req.Header.Set("Accept", "application/json")
	resp, err := client.Do(req)
	if err != nil {
		return nil, fmt.Errorf("%w; check --url, or the API server in the kubeconfig", err)
	}
	defer resp.Body.Close()
	const maxSize = 16 << 20
	body, err := io.ReadAll(io.LimitReader(resp.Body, maxSize))
	if err != nil || resp.StatusCode == http.StatusOK {
		return body, err
	}

	var problem struct{ Error, Message string } // the webhook sets Error, the API server sets Message
	_ = json.Unmarshal(body, &problem)          // other servers may respond without JSON
	switch {
	case problem.Error != "" && resp.StatusCode == http.StatusNotFound:
		return nil, page.NotFound(problem.Error)
	case problem.Error != "":
		return nil, errors.New(problem.Error)
	case problem.Message != "":
		return nil, fmt.Errorf("the API server: %s", problem.Message)
	}
	return nil, fmt.Errorf("%s responds with %s; the address of the webhook's pages is server.pagesListen", from.Redacted(), resp.Status)
}
