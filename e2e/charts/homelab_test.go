package charts_test

import (
	"context"
	"fmt"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/e2e/stack/cloudflaretest"
	"github.com/spokedns/spokedns/webhook/command/pihole/piholetest"
)

// homeLab is a cluster without nodes, with fakes of Cloudflare and Pi-hole. Both have records that were made by hand.
type homeLab struct {
	*testing.T
	stack      *stack.Stack
	api        *stack.APIServer
	cloudflare *cloudflaretest.Server
	pihole     *piholetest.Server
	platform   []string
	piholeURL  string
}

// Lines in Pi-hole that were made by hand.
const (
	printerLine = "192.168.1.9 printer.example.org"
	storageLine = "192.168.1.5 nas nas.example.org"
	aliasLine   = "files.example.org,nas.example.org"
)

func newHomeLab(t *testing.T) *homeLab {
	t.Helper()
	h := &homeLab{T: t, stack: stack.ForTest(t), cloudflare: cloudflaretest.New("example.org"), pihole: piholetest.New()}
	crds, err := stack.GatewayAPICRDs("standard")
	h.must(err)
	endpoints, err := stack.DNSEndpointCRD()
	h.must(err)
	h.api, err = h.stack.APIServer(t.Context(), stack.APIServerConfig{CRDs: []string{crds, endpoints}})
	h.must(err)
	h.must(h.api.ApplyYAML(t.Context(), "---\n{apiVersion: v1, kind: Namespace, metadata: {name: "+namespace+"}}"))
	h.must(h.api.Apply(t.Context(), siteAddress(t)))

	h.pihole.Add(piholetest.Hosts, printerLine, storageLine)
	h.pihole.Add(piholetest.Aliases, aliasLine)
	h.must(h.cloudflare.Add("example.org", cloudflaretest.Record{Name: "vpn.example.org", Type: "A", Content: "198.51.100.7", TTL: 1}))
	cloudflare, pihole := httptest.NewServer(h.cloudflare), httptest.NewServer(h.pihole)
	t.Cleanup(cloudflare.Close)
	t.Cleanup(pihole.Close)
	h.platform, h.piholeURL = []string{"CLOUDFLARE_BASE_URL=" + cloudflare.URL + "/"}, pihole.URL
	return h
}

func (h *homeLab) must(err error) {
	h.Helper()
	if err != nil {
		h.Fatal(err)
	}
}

// install renders values with the address of the fake Pi-hole, and with short delays.
func (h *homeLab) install(name, values string, flags ...string) *localPod {
	h.Helper()
	text, err := template(h.T, name, namespace, chartDir(h.T, "spokedns"), append(flags, "--values", values,
		"--set", "webhook.providers.pihole.args={--pihole-server="+h.piholeURL+"}",
		"--set", "webhook.config.rails.deleteAfter=0s,webhook.externalDNS.interval=1s")...)
	h.must(err)
	p := newLocalPod(h.stack, h.api, parsed(h.T, text), name+"-webhook")
	p.platform, p.secrets = h.platform, map[string]string{"cloudflare/token": cloudflaretest.Token, "pihole/password": piholetest.Password}
	return p
}

func homeIngress(name, class, address string) string {
	return fmt.Sprintf(`---
{apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {name: %s}, spec: {ingressClassName: %s, rules: [{host: %[1]s.example.org}]},
  status: {loadBalancer: {ingress: [{ip: %[3]q}]}}}
`, name, class, address)
}

func (h *homeLab) request(name, class, address string) {
	h.Helper()
	h.must(h.api.ApplyYAML(h.Context(), homeIngress(name, class, address)))
}

func (h *homeLab) delete(name string) {
	h.Helper()
	h.must(h.api.Delete(h.Context(), homeIngress(name, "any", "")))
}

// await waits until sorted lines are exactly the wanted ones.
func (h *homeLab) await(lines func() []string, want ...string) {
	h.Helper()
	h.must(stack.Eventually(h.Context(), stack.Patience, func(context.Context) error {
		if diff := cmp.Diff(slices.Sorted(slices.Values(want)), lines()); diff != "" {
			return fmt.Errorf("-want +got\n%s", diff)
		}
		return nil
	}))
}

// awaitPihole waits until Pi-hole has these lines, besides those that were made by hand.
func (h *homeLab) awaitPihole(want ...string) {
	h.Helper()
	h.await(h.pihole.Lines, append(want, printerLine, storageLine, aliasLine)...)
}

// awaitCloudflare waits until these names have the site's address, besides the record that was made by hand.
func (h *homeLab) awaitCloudflare(names ...string) {
	h.Helper()
	want := []string{"198.51.100.7 vpn.example.org"}
	for _, name := range names {
		want = append(want, "93.184.215.14 "+name+".example.org")
	}
	h.await(func() (lines []string) {
		for _, r := range h.cloudflare.Records("example.org") {
			if r.Type != "TXT" {
				lines = append(lines, r.Content+" "+r.Name)
			}
		}
		return slices.Sorted(slices.Values(lines))
	}, want...)
}

// awaitOutput repeats a command in the pod until its output matches.
func (h *homeLab) awaitOutput(p *localPod, pattern, command string, args ...string) {
	h.Helper()
	h.must(stack.Eventually(h.Context(), stack.Patience, func(context.Context) error {
		if out := p.run(command, args...); !regexp.MustCompile(pattern).MatchString(out) {
			return fmt.Errorf("%s %q: want %s:\n%s", command, args, pattern, out)
		}
		return nil
	}))
}

// The guide's values file runs with external-dns and its real providers, and with only the chart's permissions.
func TestAHomeLabNeedsOneRelease(t *testing.T) {
	h := newHomeLab(t)
	p := h.install("dns", exampleFile("home-lab"))

	t.Log("Pi-hole is down at the start")
	h.pihole.SetDown(true)
	h.request("shop", "public", "10.1.0.5")
	h.request("wiki", "internal", "10.1.0.6")
	p.start()
	h.awaitCloudflare("shop")
	h.pihole.SetDown(false)
	h.awaitPihole("10.1.0.5 shop.example.org", "10.1.0.6 wiki.example.org")

	t.Log("names are created, changed and deleted beside those that were made by hand")
	h.request("printer", "internal", "10.1.0.6")
	h.request("nas", "internal", "10.1.0.6")
	h.request("blog", "public", "10.1.0.5")
	h.request("wiki", "internal", "10.1.0.7")
	h.delete("shop")
	h.awaitCloudflare("blog")
	h.awaitPihole("10.1.0.5 blog.example.org", "10.1.0.7 wiki.example.org") // deletions wait for a minute after an outage
	h.awaitOutput(p, `takeover`, "explain", "printer.example.org")
	h.awaitOutput(p, `(?s)printer\.example\.org.*takeover`, "plan")
	h.delete("nas")

	t.Log("the cluster loses its state, while objects change")
	h.request("gone", "internal", "10.1.0.8")
	h.awaitPihole("10.1.0.5 blog.example.org", "10.1.0.7 wiki.example.org", "10.1.0.8 gone.example.org")
	p.stop()
	if h.pihole.Sessions() != 0 {
		t.Errorf("the pod has left %d sessions open", h.pihole.Sessions())
	}
	h.must(h.api.Clientset.CoreV1().ConfigMaps(namespace).Delete(t.Context(), "dns-webhook-owners", metav1.DeleteOptions{}))
	h.must(h.api.Clientset.CoordinationV1().Leases(namespace).Delete(t.Context(), "dns-webhook", metav1.DeleteOptions{}))
	h.delete("gone")
	h.request("wiki", "internal", "10.1.0.9")
	h.request("new", "internal", "10.1.0.6")
	changes := h.pihole.Changes()
	p.start()
	h.awaitPihole("10.1.0.5 blog.example.org", "10.1.0.7 wiki.example.org", "10.1.0.8 gone.example.org", "10.1.0.6 new.example.org")
	if got := h.pihole.Changes() - changes; got != 1 {
		t.Errorf("Pi-hole got %d changes, want only the new name", got)
	}
	h.request("blog", "public", "10.1.0.4")
	h.awaitPihole("10.1.0.4 blog.example.org", "10.1.0.7 wiki.example.org", "10.1.0.8 gone.example.org", "10.1.0.6 new.example.org")

	t.Log("takeover gets the name that differs")
	h.delete("printer")
	h.awaitOutput(p, `wiki\.example\.org`, "takeover", "--yes")
	h.delete("blog")
	h.awaitCloudflare()
	h.awaitPihole("10.1.0.9 wiki.example.org", "10.1.0.8 gone.example.org", "10.1.0.6 new.example.org")
	p.stop()
}

func TestARenamedViewKeepsItsRecordsInPihole(t *testing.T) {
	h := newHomeLab(t)
	h.request("wiki", "internal", "10.1.0.6")
	p := h.install("dns", exampleFile("home-lab"))
	p.start()
	h.awaitPihole("10.1.0.6 wiki.example.org")
	p.stop()

	h.request("wiki", "internal", "10.1.0.7")
	p = h.install("dns", exampleFile("home-lab"), "--set-json",
		`webhook.config.views={"internal": null, "lan": {"zones": ["example.org"], "backend": {"chain": {"provider": "pihole"}}}}`)
	p.start()
	h.awaitPihole("10.1.0.7 wiki.example.org")
	p.stop()
}

func TestTheDeletionLimitAppliesToPihole(t *testing.T) {
	h := newHomeLab(t)
	var lines []string
	for i := range 30 {
		h.request(fmt.Sprint("app", i), "internal", "10.1.0.6")
		lines = append(lines, fmt.Sprintf("10.1.0.6 app%d.example.org", i))
	}
	p := h.install("dns", exampleFile("home-lab"))
	p.start()
	h.awaitPihole(lines...)
	p.stop()

	h.must(h.api.Clientset.NetworkingV1().Ingresses("default").DeleteCollection(t.Context(), metav1.DeleteOptions{}, metav1.ListOptions{}))
	h.request("new", "internal", "10.1.0.7")
	p.start()
	h.awaitOutput(p, `spokedns confirm`, "explain", "app0.example.org")
	h.awaitPihole(append(lines, "10.1.0.7 new.example.org")...)
	p.stop()
}

// Users uninstall the release for Pi-hole, and add its provider and its view to the other one.
func TestTwoHomeLabReleasesBecomeOne(t *testing.T) {
	h := newHomeLab(t)
	h.request("shop", "public", "10.1.0.5")
	h.request("wiki", "internal", "10.1.0.6")
	withoutPihole := valuesFile(t, "webhook: {config: {views: {internal: null}}}")
	// Both have a provider at port 8888, so they run one after the other.
	public, internal := h.install("dns", exampleFile("home-lab")+","+withoutPihole), h.install("pihole", piholeAlone)
	public.start()
	h.awaitCloudflare("shop")
	public.stop()
	internal.start()
	h.awaitPihole("10.1.0.5 shop.example.org", "10.1.0.6 wiki.example.org")
	internal.stop()

	changes := h.pihole.Changes()
	h.request("new", "public", "10.1.0.5")
	both := h.install("dns", exampleFile("home-lab"))
	both.start()
	h.awaitCloudflare("shop", "new")
	h.awaitPihole("10.1.0.5 shop.example.org", "10.1.0.6 wiki.example.org", "10.1.0.5 new.example.org")
	if got := h.pihole.Changes() - changes; got != 1 {
		t.Errorf("Pi-hole got %d changes, want only the new name", got)
	}
	if out := both.run("explain", "shop.example.org"); strings.Contains(out, "takeover") {
		t.Errorf("the name is not ours:\n%s", out)
	}

	h.request("wiki", "internal", "10.1.0.7")
	h.delete("shop")
	h.awaitCloudflare("new")
	h.awaitPihole("10.1.0.7 wiki.example.org", "10.1.0.5 new.example.org")
	both.stop()
}
