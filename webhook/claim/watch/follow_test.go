package watch_test

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/claim/watch"
)

const classless = `
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: plain, namespace: shop}
spec: {rules: [{host: plain.example.org}]}`

// Values for the parameter isDefault of class.
const (
	asDefault  = true
	notDefault = false
)

func class(name, created string, isDefault bool) string {
	return fmt.Sprintf(`
apiVersion: networking.k8s.io/v1
kind: IngressClass
metadata: {name: %s, creationTimestamp: "%s", annotations: {ingressclass.kubernetes.io/is-default-class: "%t"}}
spec: {controller: x}`, name, created, isDefault)
}

const (
	noClass = ""
	noHosts = ""
)

// waitForClass waits until the Ingress is known to have the class.
func waitForClass(t *testing.T, w *watch.Watcher, label, class string) {
	t.Helper()
	waitForClassAndReason(t, w, label, class, "")
}

// waitForClassAndReason also waits until the reason why the class is unknown contains unknown. With "", there must be no such reason.
func waitForClassAndReason(t *testing.T, w *watch.Watcher, label, class, unknown string) {
	t.Helper()
	eventually(t, label+" of class "+class, func() string {
		c := claimOf(w, label)
		if c == nil {
			return "there is no claim"
		}
		hasWantedReason := strings.Contains(c.Unknown, unknown)
		if unknown == "" {
			hasWantedReason = c.Unknown == ""
		}
		if c.IngressClass != class || !hasWantedReason {
			return fmt.Sprintf("its class is %q, unknown %q", c.IngressClass, c.Unknown)
		}
		return ""
	})
}

// Among several default classes, the newest wins, then the first by name.
func TestClasslessIngressFollowsTheDefaultClass(t *testing.T) {
	c := newCluster(t)
	c.apply(t, classless)
	w := start(t, c, watch.Keep{})
	waitForClass(t, w, "ingress/shop/plain", noClass)
	c.apply(t, class("old", "2020-01-01T00:00:00Z", asDefault))
	waitForClass(t, w, "ingress/shop/plain", "old")
	c.apply(t, class("new", "2021-01-01T00:00:00Z", asDefault))
	waitForClass(t, w, "ingress/shop/plain", "new")
	c.apply(t, class("also-new", "2021-01-01T00:00:00Z", asDefault))
	waitForClass(t, w, "ingress/shop/plain", "also-new")
	c.apply(t, class("also-new", "2021-01-01T00:00:00Z", notDefault))
	waitForClass(t, w, "ingress/shop/plain", "new")
	c.remove(t, class("new", "2021-01-01T00:00:00Z", asDefault))
	waitForClass(t, w, "ingress/shop/plain", "old")
	if diff := cmp.Diff([]string{"also-new", "old"}, w.IngressClasses()); diff != "" {
		t.Error(diff)
	}
	c.apply(t, strings.Replace(classless, "spec: {", "spec: {ingressClassName: own, ", 1))
	waitForClass(t, w, "ingress/shop/plain", "own")
}

func TestDefaultClassIsUnknownWithoutPermission(t *testing.T) {
	c := newCluster(t)
	c.forbidden["/apis/networking.k8s.io/v1/ingressclasses"] = true
	c.apply(t, classless)
	c.apply(t, front)
	c.apply(t, class("only", "2020-01-01T00:00:00Z", asDefault))
	w := start(t, c, watch.Keep{})
	waitForClassAndReason(t, w, "ingress/shop/plain", noClass, "ingressclasses is forbidden")
	if known := w.IngressClasses(); known != nil {
		t.Errorf("IngressClasses = %q, want nil without permission", known)
	}
	waitForClass(t, w, "ingress/shop/front", "nginx")
	c.do(func() { c.forbidden = map[string]bool{} })
	waitForClass(t, w, "ingress/shop/plain", "only")
}

// public has the manifest of the Gateway infra/public, of the class hub. route builds the Route shop/r, and toPublic is its parent.
func TestRouteFollowsItsGateway(t *testing.T) {
	c := clusterWithAllKinds(t)
	c.apply(t, route("HTTPRoute", `hostnames: [www.example.org]`, noAnnotations, toPublic))
	w := start(t, c, watch.Keep{})
	waitForHosts(t, w, "httproute/shop/r", noHosts)
	c.apply(t, strings.TrimSpace(public))
	waitForHosts(t, w, "httproute/shop/r", "www.example.org")
	c.apply(t, strings.TrimSpace(strings.Replace(public, "gatewayClassName: hub", "gatewayClassName: spoke", 1)))
	eventually(t, "of the new class", func() string {
		if got := claimOf(w, "httproute/shop/r").GatewayClasses; len(got) != 1 || got[0] != "spoke" {
			return fmt.Sprint("the classes are ", got)
		}
		return ""
	})
	c.remove(t, strings.TrimSpace(public))
	waitForHosts(t, w, "httproute/shop/r", noHosts)
}

// The status of each Route has entries for more references than its spec.
func TestARouteLeavesTheHostsOfItsFormerListeners(t *testing.T) {
	const gateway = `apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: edge, namespace: shop}
spec:
  gatewayClassName: hub
  listeners:
    - {name: old, hostname: old.example.org, port: 80, protocol: HTTP}
    - {name: secure, hostname: old.example.org, port: 443, protocol: HTTPS}
    - {name: new, hostname: new.example.org, port: 8080, protocol: HTTP}
status: {addresses: [{value: 10.0.0.2}]}
---`
	to := func(section string) string { return "{name: edge, sectionName: " + section + "}" }
	for name, test := range map[string]struct {
		spec, former, want string
		isPending          bool
	}{
		"another listener":             {spec: to("new"), former: to("old"), want: "old.example.org"},
		"another port":                 {spec: "{name: edge, port: 8080}", former: "{name: edge, port: 80}", want: "old.example.org"},
		"one listener of all":          {spec: to("new"), former: "{name: edge}", want: "old.example.org"},
		"a listener with the host":     {spec: to("secure"), former: to("old")},
		"all listeners":                {spec: "{name: edge}", former: to("old")},
		"a mistyped listener":          {spec: to("nwe"), former: to("old")},
		"it is not accepted there yet": {spec: to("new"), former: to("old"), isPending: true},
	} {
		t.Run(name, func(t *testing.T) {
			accepted := []string{test.former, test.spec}
			if test.isPending {
				accepted = accepted[:1]
			}
			c := clusterWithAllKinds(t)
			before := route("HTTPRoute", "rules: []", noAnnotations, accepted...)
			c.apply(t, gateway+strings.Replace(before, strings.Join(accepted, ", "), test.spec, 1))
			w := start(t, c, watch.Keep{})
			eventually(t, "the hosts", func() string {
				if got := claimOf(w, "httproute/shop/r"); got == nil || !got.Names("old.example.org") || strings.Join(got.Left, " ") != test.want {
					return fmt.Sprintf("%+v", got)
				}
				return ""
			})
		})
	}
}

func TestRouteIsUnknownIfItsGatewayIsForbidden(t *testing.T) {
	c := clusterWithAllKinds(t)
	c.forbidden["/apis/gateway.networking.k8s.io/v1/gateways"] = true
	c.apply(t, route("HTTPRoute", `hostnames: [www.example.org]`, noAnnotations, toPublic))
	w := start(t, c, watch.Keep{})
	eventually(t, "unknown", func() string {
		got := claimOf(w, "httproute/shop/r")
		if got == nil || !strings.Contains(got.Unknown, "gateway infra/public: ") || !strings.Contains(got.Unknown, "is forbidden") {
			return fmt.Sprintf("%+v", got)
		}
		return ""
	})
}

func TestResolveFindsGatewaysOfRoutes(t *testing.T) {
	c := clusterWithAllKinds(t)
	w := start(t, c, watch.Keep{})
	c.do(func() { c.stalled = true }) // the watches get no events, so only Resolve can find the objects
	c.apply(t, strings.TrimSpace(public))
	c.apply(t, route("HTTPRoute", `hostnames: [set.example.org]`, noAnnotations, `{kind: ListenerSet, name: set}`))
	ref := claim.Ref{Kind: "httproute", Namespace: "shop", Name: "r"}
	if err := w.Resolve(t.Context(), []claim.Ref{ref}); err != nil {
		t.Fatal(err)
	}
	got := w.Snapshot().ByRef(ref)
	if got == nil || len(got.Hosts) != 1 || !slices.Equal(got.GatewayClasses, []string{"hub"}) {
		t.Errorf("the claim is %+v, want one of class hub", got)
	}
}

// A Gateway that the watch has not seen makes a Route's class unknown only until Resolve has confirmed that it does not exist.
func TestMissingGatewayDoesNotMakeARouteUnknown(t *testing.T) {
	c := clusterWithAllKinds(t)
	c.apply(t, strings.TrimSpace(public))
	w := start(t, c, watch.Keep{})
	c.apply(t, route("HTTPRoute", `hostnames: [www.example.org]`, noAnnotations, toPublic, `{name: nowhere}`))
	ref := claim.Ref{Kind: "httproute", Namespace: "shop", Name: "r"}
	waitForHosts(t, w, ref.String(), "www.example.org")
	if got := w.Snapshot().ByRef(ref).Unknown; got != "gateway shop/nowhere: not seen yet" {
		t.Errorf("before Resolve, Unknown is %q", got)
	}
	if err := w.Resolve(t.Context(), []claim.Ref{ref}); err != nil {
		t.Fatal(err)
	}
	if got := w.Snapshot().ByRef(ref); got.Unknown != "" || len(got.GatewayClasses) != 1 {
		t.Errorf("the claim is %+v, want class hub and an empty Unknown", got)
	}

	// The missing Gateway is created, as a copy of infra/public with another class.
	firstGateway := strings.TrimSpace(strings.Split(public, "\n---\n")[0])
	rename := strings.NewReplacer(
		"name: public", "name: nowhere",
		"infra", "shop",
		"hub", "late",
	)
	c.apply(t, rename.Replace(firstGateway))
	eventually(t, "of both classes", func() string {
		if got := w.Snapshot().ByRef(ref).GatewayClasses; len(got) != 2 {
			return fmt.Sprint("the classes are ", got)
		}
		return ""
	})
}

// A changed label counts as an event even if the claim stays the same, because external-dns may filter by that label.
func TestEventsCountChangesOfOtherFields(t *testing.T) {
	c := newCluster(t)
	ingress := func(label string) string {
		return "{apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {name: a, namespace: b, labels: {dns: " + label + "}}}"
	}
	c.apply(t, ingress("a"))
	w := start(t, c, watch.Keep{}, "ingress")
	eventually(t, "the list is counted", func() string { return failsIf(w.Events() == 0, "no event") })
	events := w.Events()
	before := claimOf(w, "ingress/b/a")
	c.apply(t, ingress("b"))
	eventually(t, "the change is counted", func() string { return failsIf(w.Events() == events, "no event") })
	if after := claimOf(w, "ingress/b/a"); after == nil || !reflect.DeepEqual(after, before) {
		t.Errorf("the claim is %+v, want %+v", after, before)
	}
}

func failsIf(failed bool, why string) string {
	if failed {
		return why
	}
	return ""
}
