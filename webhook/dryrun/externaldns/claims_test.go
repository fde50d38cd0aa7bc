package externaldns_test

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"
	"sigs.k8s.io/external-dns/endpoint"
	upstream "sigs.k8s.io/external-dns/pkg/apis/externaldns"
	"sigs.k8s.io/external-dns/source"
	"sigs.k8s.io/external-dns/source/annotations"
	"sigs.k8s.io/external-dns/source/wrappers"

	"github.com/spokedns/spokedns/internal/idn"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/claim/watch"
	"github.com/spokedns/spokedns/webhook/dryrun/externaldns"
	"github.com/spokedns/spokedns/webhook/dryrun/manifest"
)

// TestClaimsMatchExternalDNS compares what external-dns and package claim read from the same objects. If external-dns published
// a name without a claim, the rules that limit which namespaces may use it would not apply.
func TestClaimsMatchExternalDNS(t *testing.T) {
	annotations.SetAnnotationPrefix(annotations.DefaultAnnotationPrefix)
	generated := map[string]map[string]any{}
	items := gateways()
	for i := range 1000 {
		o := object(i).Example(i) // i is also the seed
		generated[resourceOf(o)] = o
		items = append(items, o)
	}
	list, err := json.Marshal(map[string]any{"apiVersion": "v1", "kind": "List", "items": items})
	if err != nil {
		t.Fatal(err)
	}
	objects, problems := manifest.Read(manifest.Input{Paths: []string{"-"}, Stdin: strings.NewReader(string(list))})
	for _, p := range problems {
		t.Fatal(p)
	}

	found := publishedFor(t, objects)
	facts := claimsOf(t, objects)
	names := 0
	for resource, o := range generated {
		ref, _ := claim.ParseRef(resource)
		c := facts.ByRef(ref)
		if c == nil {
			t.Fatalf("%s has no claim", resource)
		}
		// Before v0.23, external-dns publishes the host of a listener in addition to those of the Route.
		delete(found[resource], "*.example.org")
		claimed := claimedTargets(c, found[resource])
		if diff := cmp.Diff(found[resource], claimed); diff != "" && len(found[resource])+len(claimed) > 0 {
			text, _ := json.Marshal(o)
			t.Errorf("%s\npublished by external-dns (-), claimed (+):\n%s", text, diff)
		}
		names += len(claimed)
	}

	if names < len(generated) {
		t.Errorf("the %d objects have only %d names, want at least one name per object", len(generated), names)
	}
}

// claimedTargets returns the targets of a claim by host name. For a Route, it omits the names that are not published: external-dns may
// skip such a name because of its spelling, or publish it for another Route of the same listener.
func claimedTargets(c *claim.Claim, published map[string][]string) map[string][]string {
	claimed := map[string][]string{}
	for _, host := range c.Hosts {
		if _, isPublished := published[host]; !isPublished && c.Kind == "httproute" {
			continue
		}
		if targets := c.TargetsOf(host); len(targets) > 0 {
			claimed[host] = targets
		}
	}
	return claimed
}

// publishedFor returns the valid names that external-dns publishes, by object and with their targets.
func publishedFor(t *testing.T, objects *manifest.Objects) map[string]map[string][]string {
	t.Helper()
	config, err := source.NewSourceConfig(&upstream.Config{
		Sources: externaldns.Sources(claim.Kinds()), GatewayListenerSets: true,
	}, source.WithClientGenerator(externaldns.Clients(objects.Config())))
	if err != nil {
		t.Fatal(err)
	}
	sources, err := wrappers.Build(t.Context(), config)
	if err != nil {
		t.Fatal(err)
	}
	endpoints, err := sources.Endpoints(t.Context())
	if err != nil {
		t.Fatal(err)
	}

	all := map[string]map[string][]string{}
	for _, e := range endpoints {
		host, err := canonical(e.DNSName)
		if err != nil || !slices.Contains([]string{endpoint.RecordTypeA, endpoint.RecordTypeAAAA, endpoint.RecordTypeCNAME}, e.RecordType) {
			continue
		}
		resource := e.Labels[endpoint.ResourceLabelKey]
		if all[resource] == nil {
			all[resource] = map[string][]string{}
		}
		targets := all[resource][host]
		for _, target := range e.Targets {
			if target, err := canonical(target); err == nil {
				targets = append(targets, target)
			}
		}
		slices.Sort(targets)
		targets = slices.Compact(targets)
		if len(targets) > 0 {
			all[resource][host] = targets
		}
	}
	return all
}

// canonical returns a name or an address in the form that the webhook uses.
func canonical(name string) (string, error) {
	if address, err := netip.ParseAddr(name); err == nil {
		return address.String(), nil
	}
	ascii, err := idn.ASCII(name)
	if err != nil {
		return "", err
	}
	return backend.Name(ascii)
}

func claimsOf(t *testing.T, objects *manifest.Objects) claim.Facts {
	t.Helper()
	watcher, err := watch.New(watch.Config{
		Client: objects.Config(), Logger: slog.New(slog.DiscardHandler), AnnotationPrefix: annotations.DefaultAnnotationPrefix,
	})
	if err != nil {
		t.Fatal(err)
	}
	go func() { _ = watcher.Run(t.Context()) }()
	for range 1000 { // about ten seconds
		if err = watcher.Synced(); err == nil {
			return watcher.Snapshot()
		}
		time.Sleep(10 * time.Millisecond)
	}
	t.Fatal(err)
	return nil
}

func resourceOf(o map[string]any) string {
	metadata := o["metadata"].(map[string]any)
	kind := strings.ToLower(o["kind"].(string))
	if kind == "dnsendpoint" {
		kind = "crd"
	}
	return fmt.Sprintf("%s/%s/%s", kind, metadata["namespace"], metadata["name"])
}

// gateways returns the Gateways to which Routes and VirtualServices refer.
func gateways() []any {
	all := []any{}
	for _, text := range []string{
		`{"apiVersion": "gateway.networking.k8s.io/v1", "kind": "Gateway", "metadata": {"name": "edge", "namespace": "infra"}, "spec": {
			"gatewayClassName": "any", "addresses": [{"value": "192.0.2.3"}], "listeners": [
				{"name": "web", "protocol": "HTTP", "port": 80, "hostname": "*.example.org", "allowedRoutes": {"namespaces": {"from": "All"}}}]}}`,
		`{"apiVersion": "networking.istio.io/v1", "kind": "Gateway", "metadata": {"name": "mesh-edge", "namespace": "infra", "annotations": {
			"external-dns.kubernetes.io/target": "192.0.2.4"}},
			"spec": {"servers": [{"port": {"number": 80, "name": "web", "protocol": "HTTP"}, "hosts": ["*/*.example.org"]}]}}`,
	} {
		var o any
		if err := json.Unmarshal([]byte(text), &o); err != nil {
			panic(err)
		}
		all = append(all, o)
	}
	return all
}

// object generates the i-th object, of any kind and in any spelling that users may choose. No other object has its host names, because
// external-dns reports only one of several objects with the same name.
func object(i int) *rapid.Generator[map[string]any] {
	return rapid.Custom(func(t *rapid.T) map[string]any {
		host := func(label string) string { return hostOfObject(i, label) }
		annotated := drawAnnotations(t, i)

		loadBalancerStatus := map[string]any{"loadBalancer": map[string]any{
			"ingress": []any{map[string]any{"ip": "192.0.2.9", "hostname": "lb.example.net"}},
		}}
		o := map[string]any{"metadata": map[string]any{"name": fmt.Sprint("o", i), "namespace": "team", "annotations": annotated}}
		setContent := func(version, kind string, spec, status map[string]any) {
			o["apiVersion"], o["kind"], o["spec"] = version, kind, spec
			if status != nil {
				o["status"] = status
			}
		}

		switch rapid.IntRange(0, 7).Draw(t, "kind") {
		case 0:
			setContent("networking.k8s.io/v1", "Ingress", map[string]any{
				"rules": []any{map[string]any{"host": host("rule")}}, "tls": []any{map[string]any{"hosts": []any{"*." + host("tls"), host("rule")}}},
			}, loadBalancerStatus)
		case 1:
			setContent("v1", "Service", map[string]any{
				"type":      rapid.SampledFrom([]string{"LoadBalancer", "ClusterIP", "ExternalName"}).Draw(t, "type"),
				"clusterIP": "10.96.0.9", "externalName": "Else.example.net.",
			}, loadBalancerStatus)
		case 2:
			setContent("gateway.networking.k8s.io/v1", "HTTPRoute", map[string]any{
				"hostnames": []any{host("route"), "route.example.net"}, "parentRefs": []any{map[string]any{"name": "edge", "namespace": "infra"}},
			}, nil)
		case 3:
			setContent("networking.istio.io/v1", "Gateway", map[string]any{
				"selector": map[string]any{"app": "none"}, "servers": []any{map[string]any{
					"port": map[string]any{"number": 80, "name": "web", "protocol": "HTTP"}, "hosts": []any{"*", "./" + host("server"), host("Server2")},
				}},
			}, nil)
		case 4:
			setContent("networking.istio.io/v1", "VirtualService", map[string]any{
				"hosts": []any{host("virtual"), host("Virtual2")}, "gateways": []any{"mesh", "infra/mesh-edge"},
			}, nil)
		case 5:
			setContent("traefik.io/v1alpha1", "IngressRoute", map[string]any{"routes": drawTraefikRoutes(t, i, "Host")}, nil)
		case 6:
			setContent("traefik.io/v1alpha1", "IngressRouteTCP", map[string]any{"routes": drawTraefikRoutes(t, i, "HostSNI")}, nil)
		case 7:
			setContent("externaldns.k8s.io/v1alpha1", "DNSEndpoint", map[string]any{"endpoints": []any{
				map[string]any{
					"dnsName":    rapid.SampledFrom([]string{host("crd"), host("CRD") + ".", host("crd") + "\n"}).Draw(t, "name"),
					"recordType": "A", "targets": []any{"192.0.2.1"},
				},
				map[string]any{"dnsName": host("crd"), "recordType": "AAAA", "targets": []any{"2001:db8::1"}},
				map[string]any{"dnsName": host("crd2"), "recordType": "CNAME", "targets": []any{"Else.example.net."}},
			}}, nil)
		}
		return o
	})
}

func hostOfObject(i int, label string) string { return fmt.Sprintf("%s.n%d.example.org", label, i) }

// drawAnnotations draws the annotations of the i-th object. Each of them may be missing.
func drawAnnotations(t *rapid.T, i int) map[string]any {
	annotated := map[string]any{}
	maybeAnnotate := func(name string, value string) {
		if rapid.Bool().Draw(t, name+" given") {
			annotated[annotations.DefaultAnnotationPrefix+name] = value
		}
	}
	maybeAnnotate("hostname", drawList(t, i, "hosts", "h"))
	maybeAnnotate("internal-hostname", drawList(t, i, "internal hosts", "i"))
	maybeAnnotate("target", drawList(t, i, "targets", "t", "192.0.2.1", "192.0.2.2", "2001:db8::1"))
	if rapid.IntRange(0, 4).Draw(t, "has controller annotation") == 0 {
		controllers := []string{"dns-controller", "dns-controller\n", "DNS-Controller", "", "other"}
		maybeAnnotate("controller", rapid.SampledFrom(controllers).Draw(t, "controller"))
	}
	sources := rapid.SampledFrom([]string{
		"annotation-only", "defined-hosts-only", "Annotation-Only", "defined-hosts-only\n", " annotation-only", "", "both",
	})
	if rapid.IntRange(0, 2).Draw(t, "has hostname source") == 0 {
		maybeAnnotate("ingress-hostname-source", sources.Draw(t, "source"))
		maybeAnnotate("gateway-hostname-source", sources.Draw(t, "source"))
	}
	return annotated
}

// drawList draws a list of up to three items with random white space, such as "a, b\n". An item is a host name of the i-th object that
// begins with hostPrefix, in any spelling, or one of otherItems.
func drawList(t *rapid.T, i int, description, hostPrefix string, otherItems ...string) string {
	space := rapid.SampledFrom([]string{"", "", "", " ", "\n", "\r\n", "\t", "\u00a0"})
	var items []string
	for k := range rapid.IntRange(0, 3).Draw(t, description) {
		host := hostOfObject(i, fmt.Sprint(hostPrefix, k))
		spellings := []string{host, host, strings.ToUpper(host), host + ".", "*." + host, "ö" + host, "_" + host, ""}
		item := rapid.SampledFrom(append(spellings, otherItems...)).Draw(t, "item")
		items = append(items, space.Draw(t, "before")+item+space.Draw(t, "after"))
	}
	return strings.Join(items, ",") + space.Draw(t, "end")
}

// drawTraefikRoutes draws spec.routes for the i-th object. matcher is Host or HostSNI.
func drawTraefikRoutes(t *rapid.T, i int, matcher string) []any {
	template := rapid.SampledFrom([]string{
		"{matcher}(`{a}`)",
		"{matcher} ( `{a}` )",
		"{matcher}(`{a}`, `{b}`) && Path(`/x`)",
		"{matcher}(`{a}`,\n`{b}`)",
		"{matcher}(`{a}, {b}`)",
		"{matcher}(`{a}` ,`*`) || {matcher}(\t`{B}`\n)",
		"Path(`/Host(`) && {matcher}(`{a}`)",
		"!{matcher}(`{a}`) || {matcher}Regexp(`{b}`)",
	}).Draw(t, "match")
	match := strings.NewReplacer(
		"{matcher}", matcher,
		"{a}", hostOfObject(i, "a"),
		"{b}", hostOfObject(i, "b"),
		"{B}", hostOfObject(i, "B"),
	).Replace(template)
	return []any{map[string]any{"kind": "Rule", "match": match}}
}
