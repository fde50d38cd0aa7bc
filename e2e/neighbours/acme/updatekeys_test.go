package acme_test

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/e2e/stack/edgetest"
)

const updateKeysPage = "docs/zones/own-servers.md"

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// solverSetting returns a field of the page's solver for cert-manager.
func solverSetting(t *testing.T, field string) string {
	t.Helper()
	return edgetest.Value[string](edgetest.Shown(t, updateKeysPage, "3. Configure the program", "rfc2136:"), "dns01.rfc2136."+field)
}

// zonecontroller creates the page's DNSZone on BIND. The key of the page's solver then gets certificates, but only for the listed names.
func TestUpdateKeyGetsCertificates(t *testing.T) {
	t.Parallel()
	ctx, s := t.Context(), stack.ForTest(t)
	key := func(name, secret string) stack.TSIGKey {
		return stack.TSIGKey{Name: name, Algorithm: "hmac-sha256", Secret: secret}
	}
	solverKey := key(solverSetting(t, "tsigKeyName"), "dGhlIGtleSBvZiB0aGUgc29sdmVy")
	solverKey.Algorithm = strings.Replace(strings.ToLower(solverSetting(t, "tsigAlgorithm")), "hmac", "hmac-", 1)
	controllerKey, spokeKey := key("zonecontroller", "dGhlIGtleSBvZiB0aGUgY29udHJvbGxlcg=="), key("spoke-1", "dGhlIGtleSBvZiBhIHNwb2tl")
	bind, err := s.BIND(ctx, stack.BINDConfig{Keys: []stack.TSIGKey{controllerKey, spokeKey, solverKey}})
	must(t, err)

	api, err := s.APIServer(ctx, stack.APIServerConfig{CRDs: []string{stack.ZoneControllerCRDs()}})
	must(t, err)
	must(t, api.ApplyYAML(ctx, "{apiVersion: v1, kind: Namespace, metadata: {name: dns}}"))
	must(t, api.ApplyPrimary(ctx, stack.Primary{
		Name: "primary", Namespace: "dns", Label: "dns.spokedns.io/nameserver: dns-public-dns",
		Key: bind.Key, Address: bind.Addr, Control: bind.Control,
	}))
	must(t, api.ApplyYAML(ctx, edgetest.Shown(t, updateKeysPage, "2. List the key in the DNSZone", "kind: DNSZone").Text))
	_, err = s.ZoneController(ctx, stack.ZoneControllerConfig{Cluster: api, Namespace: "dns"})
	must(t, err)
	must(t, stack.EventuallyAnswers(ctx, bind.Addr, "example.com", "NS", "ns1.example.com"))

	ca, err := s.Pebble(ctx, stack.PebbleConfig{Resolver: bind.Addr})
	must(t, err)
	challenge := stack.DNS01(bind.Addr, solverKey)
	must(t, ca.Issue(ctx, challenge, "example.com", "www.example.com"))
	if err := ca.Issue(ctx, challenge, "shop.example.com"); err == nil || !strings.Contains(err.Error(), "REFUSED") {
		t.Errorf("got %v, want BIND to refuse the update for a name that the DNSZone does not list", err)
	}
}

func TestSolverNamesThePrimaryOfTheChart(t *testing.T) {
	t.Parallel()
	nameserver := solverSetting(t, "nameserver")
	values := edgetest.Shown(t, updateKeysPage, "1. Define the key on the primaries", "publicDNS:").Text
	var primaries []string // the addresses of the Services that lead only to the first server
	for document := range strings.SplitSeq(render(t, values), "\n---\n") {
		if !strings.Contains(document, "\nkind: Service\n") {
			continue
		}
		var service corev1.Service
		must(t, yaml.Unmarshal([]byte(document), &service))
		if service.Spec.Selector["statefulset.kubernetes.io/pod-name"] != "dns-public-dns-0" {
			continue
		}
		for _, port := range service.Spec.Ports {
			primaries = append(primaries, net.JoinHostPort(service.Name+"."+service.Namespace+".svc", fmt.Sprint(port.Port)))
		}
	}
	if !slices.Contains(primaries, nameserver) {
		t.Errorf("the page has the nameserver %s, want one of %q", nameserver, primaries)
	}
}

// render returns the manifest of the chart spokedns, for the release dns in the namespace dns.
func render(t *testing.T, values string) string {
	t.Helper()
	program, err := stack.Tool("helm")
	must(t, err)
	// Helm writes the dependencies into the chart, so it gets a copy.
	charts, home := t.TempDir(), t.TempDir()
	must(t, os.CopyFS(charts, os.DirFS(filepath.Join(stack.Root(), "charts"))))
	helm := func(args ...string) string {
		cmd := exec.CommandContext(t.Context(), program, args...)
		cmd.Dir, cmd.Env, cmd.Stderr = charts, []string{"HOME=" + home}, t.Output()
		out, err := cmd.Output()
		must(t, err)
		return string(out)
	}
	helm("dependency", "build", "spokedns")
	return helm("template", "dns", "./spokedns", "--namespace=dns", "--values="+stack.TempFile(t, "values.yaml", []byte(values)))
}
