package fleet

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/release/manual"
)

// documented returns the YAML blocks of the pages in docs/landscape that contain the text.
func documented(t *testing.T, text string) []string {
	t.Helper()
	pages, err := filepath.Glob(filepath.Join(stack.Root(), "docs", "landscape", "*.md"))
	if err != nil {
		t.Fatal(err)
	}
	var blocks []string
	for _, path := range pages {
		page, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		for _, b := range manual.Blocks(string(page)) {
			if b.Language == "yaml" && strings.Contains(b.Text, text) {
				blocks = append(blocks, b.Text)
			}
		}
	}
	if len(blocks) == 0 {
		t.Fatalf("docs/landscape shows no %s", text)
	}
	return blocks
}

// documentedAccount creates a service account with exactly the documented permissions, and returns its kubeconfig.
func documentedAccount(t *testing.T, program string, platform *stack.APIServer) string {
	t.Helper()
	kubeconfig, err := platform.Account(t.Context(), "dns", &rbacv1.Role{ObjectMeta: metav1.ObjectMeta{Name: "spokedns-corednsconfig"}})
	if err != nil {
		t.Fatal(err)
	}
	out, errs, err := command(t, program, "rights", "--namespace=dns")
	if err != nil {
		t.Fatalf("%v\n%s", err, errs)
	}
	apply(t, platform, out)

	rights, err := os.ReadFile(filepath.Join(stack.Root(), "docs", "examples", "landscape", "platform.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	apply(t, platform, string(rights))
	return kubeconfig
}

// The API server accepts the examples, and kubectl prints the documented columns.
func testDocumentedExamples(t *testing.T, api *stack.APIServer) {
	ctx := t.Context()
	apply(t, api, "apiVersion: v1\nkind: Namespace\nmetadata: {name: dns}\n")
	for _, block := range append(documented(t, "kind: DNSForwarding"), documented(t, "kind: Secret")...) {
		apply(t, api, block)
	}
	list, err := api.Dynamic.Resource(forwardings()).List(ctx, metav1.ListOptions{})
	if err != nil || len(list.Items) != 4 {
		t.Fatalf("%d DNSForwardings, %v: want the four of the pages", len(list.Items), err)
	}

	kubectl, err := stack.Tool("kubectl")
	if err != nil {
		t.Fatal(err)
	}
	out, errs, err := command(t, kubectl, "--kubeconfig="+api.Kubeconfig, "get", "dnsforwardings")
	if err != nil {
		t.Fatalf("%v\n%s", err, errs)
	}
	header, _, _ := strings.Cut(out, "\n")
	if want := "NAME MODE ZONES READY FAILED STAGE AGE"; strings.Join(strings.Fields(header), " ") != want {
		t.Errorf("kubectl shows %q, want %s", header, want)
	}

	// The API server publishes the OpenAPI schema shortly after the CRD is created.
	explainsField := func(context.Context) error {
		_, errs, err := command(t, kubectl, "--kubeconfig="+api.Kubeconfig, "explain", "dnsforwarding.spec.rules.upstreams")
		if err != nil {
			return fmt.Errorf("%w: %s", err, errs)
		}
		return nil
	}
	if err := stack.Eventually(ctx, time.Minute, explainsField); err != nil {
		t.Error(err)
	}
}
