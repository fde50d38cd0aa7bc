package watch_test

import (
	"context"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/claim/watch"
)

// start runs a Watcher of all kinds, or of the given ones, until the test ends. It waits until the Watcher is synced.
func start(t *testing.T, c *cluster, keep watch.Keep, kinds ...string) *watch.Watcher {
	t.Helper()
	return startWith(t, c, watch.Config{Keep: keep, Kinds: kinds})
}

func startWith(t *testing.T, c *cluster, cfg watch.Config) *watch.Watcher {
	t.Helper()
	cfg.Client = c.config()
	cfg.Logger = slog.New(slog.NewTextHandler(t.Output(), nil))
	cfg.Poll = 20 * time.Millisecond
	w, err := watch.New(cfg)
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan error)
	go func() { done <- w.Run(ctx) }()
	t.Cleanup(func() {
		cancel()
		if err := <-done; err != nil {
			t.Errorf("Run ended with %v", err)
		}
	})
	eventually(t, "synced", func() string {
		if err := w.Synced(); err != nil {
			return err.Error()
		}
		return ""
	})
	return w
}

// eventually waits until wrong returns "".
func eventually(t *testing.T, what string, wrong func() string) {
	t.Helper()
	last := "nothing was seen"
	for end := time.Now().Add(30 * time.Second); time.Now().Before(end); time.Sleep(5 * time.Millisecond) {
		if last = wrong(); last == "" {
			return
		}
	}
	t.Fatalf("not %s: %s", what, last)
}

func claimOf(w *watch.Watcher, label string) *claim.Claim {
	ref, _ := claim.ParseRef(label)
	return w.Snapshot().ByRef(ref)
}

// waitForHosts waits until the object requests exactly these hosts.
func waitForHosts(t *testing.T, w *watch.Watcher, label, want string) {
	t.Helper()
	eventually(t, label+" requesting "+want, func() string {
		c := claimOf(w, label)
		if c == nil {
			return "there is no claim"
		}
		if got := strings.Join(c.Hosts, " "); got != want {
			return "it requests " + got
		}
		return ""
	})
}

const front = `
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: front, namespace: shop}
spec: {ingressClassName: nginx, rules: [{host: shop.example.org}]}
status: {loadBalancer: {ingress: [{ip: 10.0.0.1}]}}`

func TestWatcherFollowsChanges(t *testing.T) {
	c := newCluster(t)
	c.apply(t, front)
	w := start(t, c, watch.Keep{})
	waitForHosts(t, w, "ingress/shop/front", "shop.example.org")
	c.apply(t, strings.ReplaceAll(front, "shop.example.org", "new.example.org"))
	waitForHosts(t, w, "ingress/shop/front", "new.example.org")
	if claims := w.Snapshot().ByHost("shop.example.org"); len(claims) != 0 {
		t.Errorf("the old host is still claimed by %v", claims[0].Ref)
	}
	c.remove(t, front)
	eventually(t, "gone", func() string {
		if claimOf(w, "ingress/shop/front") != nil {
			return "the claim is still there"
		}
		return ""
	})
}

func TestWatcherReadsEveryPage(t *testing.T) {
	c := newCluster(t)
	for _, name := range []string{"a", "b", "c", "d", "e"} {
		c.apply(t, strings.NewReplacer("front", name, "shop.example.org", name+".example.org").Replace(front))
	}
	w := start(t, c, watch.Keep{})
	for _, name := range []string{"a", "b", "c", "d", "e"} {
		if c := claimOf(w, "ingress/shop/"+name); c == nil {
			t.Errorf("ingress %s is missing", name)
		}
	}
}

func TestWatcherListsAgainWhenTheHistoryIsGone(t *testing.T) {
	c := newCluster(t)
	c.apply(t, front)
	w := start(t, c, watch.Keep{})
	c.do(func() {
		c.stalled = true
		c.gone["/apis/networking.k8s.io/v1/ingresses"] = true
	})
	c.remove(t, front)
	c.server.CloseClientConnections()
	eventually(t, "listed again", func() string {
		if claimOf(w, "ingress/shop/front") != nil {
			return "the deleted object is still claimed"
		}
		return ""
	})
}

func TestWatchResumesAfterAnInterruption(t *testing.T) {
	c := newCluster(t)
	c.apply(t, front)
	w := start(t, c, watch.Keep{})
	for _, host := range []string{"one.example.org", "two.example.org"} {
		c.server.CloseClientConnections()
		c.apply(t, strings.ReplaceAll(front, "shop.example.org", host))
		waitForHosts(t, w, "ingress/shop/front", host)
		if complete, reason := w.Snapshot().Watched("ingress"); !complete {
			t.Errorf("a short interruption makes ingress unknown: %s", reason)
		}
	}
}

func TestMissingPermissionAffectsOnlyItsResource(t *testing.T) {
	c := newCluster(t)
	c.forbidden["/api/v1/services"] = true
	c.apply(t, front)
	w := start(t, c, watch.Keep{})
	waitForHosts(t, w, "ingress/shop/front", "shop.example.org")
	facts := w.Snapshot()
	if complete, reason := facts.Watched("service"); complete || !strings.Contains(reason, "forbidden") {
		t.Errorf("Watched(service) = %v, %q; want false and a reason", complete, reason)
	}
	if complete, reason := facts.Watched("ingress"); !complete || reason != "" {
		t.Errorf("Watched(ingress) = %v, %q; want true", complete, reason)
	}
	if complete, reason := facts.Watched("httproute"); complete || reason != "" {
		t.Errorf("Watched(httproute) = %v, %q; want false without a reason: there is no CRD", complete, reason)
	}

	states := map[string]watch.State{}
	for _, s := range w.Status() {
		states[s.Resource] = s.State
	}
	for resource, want := range map[string]watch.State{
		"services": watch.Forbidden, "ingresses.networking.k8s.io": watch.Synced,
		"dnsendpoints.externaldns.k8s.io": watch.Absent,
	} {
		if states[resource] != want {
			t.Errorf("%s is %s, want %s", resource, states[resource], want)
		}
	}

	c.do(func() { c.forbidden = map[string]bool{} })
	eventually(t, "granted", func() string {
		_, reason := w.Snapshot().Watched("service")
		return reason
	})
}

// TestOnlyWantedKindsAreFollowed checks that only the configured kinds and the resources on which they depend are requested. For all
// others, the reason must be known.
func TestOnlyWantedKindsAreFollowed(t *testing.T) {
	const gateway, istio = ".gateway.networking.k8s.io", ".networking.istio.io"
	parentsOfRoutes := []string{"namespaces", "gateways" + gateway, "listenersets" + gateway, "xlistenersets.gateway.networking.x-k8s.io"}
	ingress := []string{"ingressclasses.networking.k8s.io", "ingresses.networking.k8s.io"}
	for kind, want := range map[string][]string{
		"service":        {"services"},
		"ingress":        ingress,
		"crd":            {"dnsendpoints.externaldns.k8s.io"},
		"tlsroute":       append([]string{"tlsroutes" + gateway}, parentsOfRoutes...),
		"gateway":        append([]string{"gateways" + istio, "services"}, ingress...),
		"virtualservice": append([]string{"gateways" + istio, "virtualservices" + istio, "services"}, ingress...),
		"ingressroute":   {"ingressroutes.traefik.io"},
	} {
		w := start(t, clusterWithAllKinds(t), watch.Keep{}, kind)
		var got []string
		for _, s := range w.Status() {
			if s.State != watch.Unlisted {
				got = append(got, s.Resource)
			}
		}
		slices.Sort(want)
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("%s: watched resources (-want +got):\n%s", kind, diff)
		}
	}

	// A kind that is not configured needs no permission, and not even Resolve requests its objects.
	c := newCluster(t)
	c.forbidden["/api/v1/services"] = true
	c.apply(t, front)
	w := start(t, c, watch.Keep{}, "ingress")
	waitForHosts(t, w, "ingress/shop/front", "shop.example.org")
	if complete, reason := w.Snapshot().Watched("service"); complete || reason != "kubernetes.kinds leaves it out" {
		t.Errorf("Watched(service) = %v, %q; want false and that it is left out", complete, reason)
	}
	if err := w.Resolve(t.Context(), []claim.Ref{{Kind: "service", Namespace: "shop", Name: "front"}}); err != nil {
		t.Error(err)
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.requests) > 0 {
		t.Errorf("unexpected requests: %q", c.requests)
	}
}

func TestAllKindsAreWatchedByDefault(t *testing.T) {
	w, err := watch.New(watch.Config{Client: newCluster(t).config(), Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	var read []string
	for _, s := range w.Status() {
		if s.Kind != "" {
			read = append(read, s.Kind)
		}
	}
	slices.Sort(read)
	if diff := cmp.Diff(slices.Sorted(slices.Values(claim.Kinds())), read); diff != "" {
		t.Errorf("watched kinds (-want +got):\n%s", diff)
	}
}

func TestCreatedAndDeletedCRDsAreNoticed(t *testing.T) {
	const endpoint = `
apiVersion: externaldns.k8s.io/v1alpha1
kind: DNSEndpoint
metadata: {name: mail, namespace: shop}
spec: {endpoints: [{dnsName: mail.example.org, recordType: MX, targets: [10 mx.example.org]}]}`
	c := newCluster(t)
	w := start(t, c, watch.Keep{})
	c.apply(t, endpoint)
	c.serveKinds("/apis/externaldns.k8s.io/v1alpha1", "dnsendpoints")
	waitForHosts(t, w, "crd/shop/mail", "mail.example.org")
	c.do(func() { delete(c.served, "/apis/externaldns.k8s.io/v1alpha1") })
	eventually(t, "gone", func() string {
		if claimOf(w, "crd/shop/mail") != nil {
			return "the claim is still there"
		}
		_, reason := w.Snapshot().Watched("crd")
		return reason
	})
}

func TestUnreachableServerIsNotSynced(t *testing.T) {
	c := newCluster(t)
	config := c.config()
	c.stop()
	w, err := watch.New(watch.Config{Client: config, Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	if err := w.Synced(); err == nil || !strings.Contains(err.Error(), "ingresses.networking.k8s.io: not read yet") {
		t.Errorf("Synced before Run = %v, want every resource named", err)
	}

	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan error)
	go func() { done <- w.Run(ctx) }()
	eventually(t, "reported", func() string {
		if _, reason := w.Snapshot().Watched("ingress"); !strings.Contains(reason, "refused") {
			return "the reason is " + reason
		}
		return ""
	})
	cancel()
	if err := <-done; err != nil {
		t.Error(err)
	}
}

func TestResolveFindsWhatTheWatchHasNotSeen(t *testing.T) {
	c := newCluster(t)
	w := start(t, c, watch.Keep{})
	c.do(func() { c.stalled = true })
	c.apply(t, front)
	ref := claim.Ref{Kind: "ingress", Namespace: "shop", Name: "front"}
	nonexistent := claim.Ref{Kind: "ingress", Namespace: "shop", Name: "ghost"}
	// Only the two Ingresses are looked up: nodes are not watched, and the cluster has no CRD for HTTPRoutes.
	refs := []claim.Ref{ref, nonexistent, nonexistent, {Kind: "node", Name: "n1"}, {Kind: "httproute", Namespace: "a", Name: "b"}}
	for range 3 { // the repetitions must cause no further requests
		if err := w.Resolve(t.Context(), refs); err != nil {
			t.Fatal(err)
		}
	}
	if got := w.Snapshot().ByRef(ref); got == nil || got.IngressClass != "nginx" {
		t.Errorf("the claim is %+v, want one of class nginx", got)
	}
	if got := w.Snapshot().ByRef(nonexistent); got != nil {
		t.Errorf("a claim without an object: %+v", got)
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.requests) != 2 {
		t.Errorf("%d objects were requested (%v), want each once", len(c.requests), c.requests)
	}
}

// TestRefreshFindsWhatHasChanged checks that Refresh finds a change that the watch has not reported yet.
func TestRefreshFindsWhatHasChanged(t *testing.T) {
	c := newCluster(t)
	w := start(t, c, watch.Keep{})
	c.apply(t, front)
	waitForHosts(t, w, "ingress/shop/front", "shop.example.org")
	c.do(func() { c.stalled = true })
	c.apply(t, strings.ReplaceAll(front, "shop.example.org", "new.example.org"))
	ref := claim.Ref{Kind: "ingress", Namespace: "shop", Name: "front"}
	refs := []claim.Ref{ref, {Kind: "ingress", Namespace: "shop", Name: "ghost"}, {Kind: "node", Name: "n1"}}
	if err := w.Refresh(t.Context(), refs); err != nil {
		t.Fatal(err)
	}
	if got := w.Snapshot().ByRef(ref); got == nil || !slices.Equal(got.Hosts, []string{"new.example.org"}) {
		t.Errorf("the claim is %+v, want what the object specifies now", got)
	}
	c.stop()
	if err := w.Refresh(t.Context(), refs); err == nil || !strings.Contains(err.Error(), "shop/front") {
		t.Errorf("%v, want an error that names the object", err)
	}
}

func TestResolveFailsWhenTheServerDoes(t *testing.T) {
	c := newCluster(t)
	w := start(t, c, watch.Keep{})
	c.stop()
	ref := claim.Ref{Kind: "ingress", Namespace: "shop", Name: "front"}
	err := w.Resolve(t.Context(), []claim.Ref{ref})
	if err == nil || !strings.Contains(err.Error(), "look up ingresses.networking.k8s.io shop/front") {
		t.Errorf("Resolve = %v, want an error naming the object", err)
	}
}

func TestSetKeepReadsAgain(t *testing.T) {
	c := newCluster(t)
	c.apply(t, strings.Replace(front, "namespace: shop", "namespace: shop, labels: {team: a, tier: b}", 1))
	w := start(t, c, watch.Keep{})
	if got := claimOf(w, "ingress/shop/front"); got == nil || len(got.Labels) != 0 {
		t.Fatalf("the claim is %+v, want one without labels", got)
	}
	w.SetKeep(watch.Keep{Label: func(k string) bool { return k == "team" }})
	eventually(t, "read again", func() string {
		if got := claimOf(w, "ingress/shop/front"); len(got.Labels) != 1 || got.Labels["team"] != "a" {
			return "the label is missing"
		}
		return ""
	})
}
