package journey_test

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"

	rbacv1 "k8s.io/api/rbac/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/webhook/backend/gandi/ganditest"
)

// fault is something that stops the changes of the view public, with what users must be told.
type fault struct {
	name    string
	prepare func(*installation) // starts the DNS service of that view, and sets begin and end
	alert   string              // the critical alert
	reason  string              // of the pod's Event
	cause   string              // a part of each message
	event   string              // the reason of the Event on a new Ingress; "" if the webhook cannot read it
	listing listing
}

// listing is what becomes of the listings for external-dns during a fault.
type listing int

const (
	listingWorks listing = iota
	zoneIsUnreadable
	nothingIsListed
)

func faults() []fault {
	const stopped, denied = "SpokednsViewStopped", "SpokednsDenied"
	withBIND := func(faulty bindSettings) func(*installation) {
		return func(in *installation) { in.useBIND(faulty) }
	}
	return []fault{
		{"stopped server", (*installation).stopBIND, stopped, "ZoneUnreadable", "connection refused", "NamePending", zoneIsUnreadable},
		{"refused key", withBIND(bindSettings{secret: wrongTSIGSecret}), denied, "AccessDenied", "BADSIG", "NamePending", zoneIsUnreadable},
		{"refused update", withBIND(bindSettings{refused: "update"}), denied, "AccessDenied", "to update", "NameFailed", listingWorks},
		{"refused transfer", withBIND(bindSettings{refused: "transfer"}), denied, "AccessDenied", "to transfer", "NamePending", zoneIsUnreadable},
		{"missing zone", withBIND(bindSettings{refused: "zone"}), denied, "AccessDenied", "does not have zone", "NamePending", zoneIsUnreadable},
		{"throttling", (*installation).throttleGandi, stopped, "ChangesFail", "429", "NameFailed", listingWorks},
		{"lost permission", (*installation).revokePermission, stopped, "ObjectsUnreadable", "forbidden", "", listingWorks},
		{
			"stopped external-dns", (*installation).stopExternalDNS,
			"SpokednsNotSynced", "ExternalDNSSilent", "external-dns has", "NamePending", nothingIsListed,
		},
	}
}

// layout is the views and replicas of an installation.
type layout string

const (
	oneView     layout = "one view"
	twoViews    layout = "two views"
	withStandby layout = "standby" // both replicas also have a local view
)

// installation is a release with a view public, in which a fault can begin and end.
type installation struct {
	*site
	pods       []*pod // the leader first
	public     string // the backend of that view
	addresses  func(host string) []string
	begin, end func()
}

func (in *installation) start(l layout) {
	identity := in.setPermissions("ingresses")
	names := []string{"a"}
	if l == withStandby {
		names = append(names, "b")
	}
	for _, name := range names {
		c := setup{views: []view{{name: "public", backend: in.public, rules: hubRules}}, options: "kubernetes: {kinds: [ingress, service]}\n"}
		switch l {
		case twoViews:
			c.views = append(c.views, view{name: "internal", backend: in.bind(), rules: "- action: keep"})
		case withStandby:
			local := fmt.Sprintf("file: {directory: %q, localServer: ns.example.org}", in.TempDir())
			c.views = append(c.views, view{name: "internal", backend: local, rules: "- action: keep"})
		}
		in.pods = append(in.pods, in.startPodAs(identity, name, c))
		in.awaitLeader(in.pods[0], gaugeLeading)
	}
	in.webhook, in.dns = in.pods[0].webhook, in.pods[0].dns
}

// setPermissions lets the webhook read some resources of the group networking.k8s.io, and returns its kubeconfig file.
func (in *installation) setPermissions(networking ...string) string {
	read := []string{"get", "list", "watch"}
	identity, err := in.shared.api.Identity(in.ctx, in.ns, []rbacv1.PolicyRule{
		{APIGroups: []string{""}, Resources: []string{"services", "namespaces"}, Verbs: read},
		{APIGroups: []string{""}, Resources: []string{"events"}, Verbs: []string{"create"}},
		stack.UseLeases(),
		{APIGroups: []string{"networking.k8s.io"}, Resources: append(networking, "ingressclasses"), Verbs: read},
	})
	in.must(err)
	return identity
}

// bindSettings are the mistakes in the configuration of a BIND server.
type bindSettings struct {
	secret  string // of its key, if that differs
	refused string // update, transfer, or zone
}

// useBIND starts a BIND server, which has other settings during the fault.
func (in *installation) useBIND(faulty bindSettings) *stack.Named {
	n, err := in.own.Named(in.ctx, stack.NamedConfig{Zones: []string{in.zone}})
	in.must(err)
	in.public = rfc2136Section(n)
	in.addresses = func(host string) []string {
		found, _ := n.Query(in.ctx, in.name(host), "A") // a server that does not answer has no address for clients
		return found
	}

	file := filepath.Join(n.Dir, "named.conf")
	working, err := os.ReadFile(file)
	in.must(err)
	reconfigure := func(text string) {
		in.must(os.WriteFile(file, []byte(text), 0o600))
		reloads := func() int { return strings.Count(n.LogTail(10_000), "reloading zones succeeded") }
		before := reloads()
		in.must(n.Signal(syscall.SIGHUP))
		in.eventually(func() error {
			if reloads() == before {
				return errors.New("BIND has not read its configuration:\n" + n.LogTail(10))
			}
			return nil
		})
	}
	in.begin = func() { reconfigure(faulty.applyTo(string(working), n.Key.Secret)) }
	in.end = func() { reconfigure(string(working)) }
	return n
}

func (s bindSettings) applyTo(configuration, secret string) string {
	switch s.refused {
	case "":
		return strings.ReplaceAll(configuration, secret, s.secret)
	case "zone":
		return regexp.MustCompile(`(?m)^zone .*$`).ReplaceAllString(configuration, "")
	}
	return strings.ReplaceAll(configuration, "allow-"+s.refused+" { key", "allow-"+s.refused+" { !key")
}

func (in *installation) stopBIND() {
	n := in.useBIND(bindSettings{})
	in.begin, in.end = func() { n.Stop() }, func() { in.must(n.Restart(in.ctx)) }
}

func (in *installation) throttleGandi() {
	gandi, err := ganditest.New(ganditest.Options{Domains: []string{in.zone}})
	in.must(err)
	var isThrottled atomic.Bool
	api := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if isThrottled.Load() && r.Method != http.MethodGet {
			gandi.Throttle(1, 0)
		}
		gandi.ServeHTTP(w, r)
	}))
	in.Cleanup(func() { api.Close(); _ = gandi.Close() })

	in.public = fmt.Sprintf("gandi: {endpoint: %q, personalAccessToken: %s}", api.URL, ganditest.Token)
	in.addresses = func(host string) []string {
		records := gandi.Records(in.zone)
		if i := slices.IndexFunc(records, func(r ganditest.Record) bool { return r.Name == host && r.Type == "A" }); i >= 0 {
			return records[i].Values
		}
		return nil
	}
	in.begin, in.end = func() { isThrottled.Store(true) }, func() { isThrottled.Store(false) }
}

func (in *installation) revokePermission() {
	in.useBIND(bindSettings{})
	in.end = func() { in.setPermissions("ingresses") }
	in.begin = func() {
		config, err := stack.ConfigFor(in.setPermissions())
		in.must(err)
		client, err := kubernetes.NewForConfig(config)
		in.must(err)
		in.eventually(func() error {
			if _, err := client.NetworkingV1().Ingresses(in.ns).List(in.ctx, metav1.ListOptions{}); !apierrors.IsForbidden(err) {
				return errors.Join(errors.New("the permission is not revoked"), err)
			}
			return nil
		})
		for _, p := range in.pods { // the API server only checks the permission when a watch begins
			p.api.cut()
		}
	}
}

func (in *installation) stopExternalDNS() {
	in.useBIND(bindSettings{})
	in.begin = func() { in.dns.Kill() }
	in.end = func() { in.startExternalDNS(stack.ExternalDNSConfig{Name: "external-dns-again"}) }
}
