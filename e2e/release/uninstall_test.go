package release_test

import (
	"context"
	"fmt"
	"slices"

	"github.com/google/go-cmp/cmp"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/discovery"
	"k8s.io/client-go/dynamic"

	"github.com/spokedns/spokedns/e2e/release"
)

// uninstalls drains one release and uninstalls all of them. Only objects that existed before, or that the documentation lists, may remain.
func (h *suite) uninstalls() {
	const anyLabels = ""
	retained := map[string][]string{ // docs/kubernetes.md
		release.Center: {
			"leases.coordination.k8s.io spokedns-corednsconfig",
			"persistentvolumeclaims data-dns-central-dns-etcd-0",
			"persistentvolumeclaims data-dns-central-dns-etcd-1",
			"persistentvolumeclaims data-dns-central-dns-etcd-2",
			"secrets dns-central-dns-coredns", "secrets dns-central-dns-etcd", "secrets dns-central-dns-root", "secrets passwords",
		},
		release.Workload:   {"leases.coordination.k8s.io dns-webhook", "secrets etcd-client"},
		release.Spoke:      {"leases.coordination.k8s.io dns-webhook", "secrets etcd-client", "secrets tsig"},
		release.OnPremises: {"leases.coordination.k8s.io dns-webhook", "secrets dns-ca", "secrets tsig"},
		release.PowerDNS:   {"leases.coordination.k8s.io dns-webhook", "secrets powerdns"},
		release.NothingYet: {
			"leases.coordination.k8s.io dns-webhook",
			"leases.coordination.k8s.io spokedns-zonecontroller",
			"persistentvolumeclaims zones-internal-dns-0",
			"persistentvolumeclaims zones-internal-dns-1",
			"persistentvolumeclaims zones-public-dns-0",
			"persistentvolumeclaims zones-public-dns-1",
			"secrets internal-dns-control", "secrets internal-dns-tsig", "secrets public-dns-control", "secrets public-dns-tsig",
		},
		release.Home: {
			"configmaps spokedns-wan-ip", "leases.coordination.k8s.io dns-webhook", "leases.coordination.k8s.io spokedns-ipcontroller",
			"secrets gandi",
		},
	}

	h.upgradeScenario(release.OnPremises, "--set", "webhook.drain=true", "--wait")
	h.expectNoAddress(h.OnPremises.Addr, shop) // no address after the drain

	// In reverse order, because later releases depend on earlier ones.
	for _, namespace := range slices.Backward(h.namespaces) {
		h.helm("uninstall", release.Release, "--ignore-not-found", "--namespace", namespace)
		// docs/zones/changes.md
		_, err := h.Kubectl(h.Context(), "delete", "configmaps", "--selector=dns.spokedns.io/ledger-of", "--namespace", namespace)
		h.must(err)
		want := append([]string{"configmaps kube-root-ca.crt", "serviceaccounts default"}, retained[namespace]...)
		slices.Sort(want)
		h.eventually(func(ctx context.Context) error { // pods need time to terminate
			if diff := cmp.Diff(want, h.objects(ctx, namespace, anyLabels)); diff != "" {
				return fmt.Errorf("left in %s: %s", namespace, diff)
			}
			return nil
		})
	}
	if left := h.objects(h.Context(), metav1.NamespaceAll, "app.kubernetes.io/part-of=spokedns"); len(left) > 0 {
		h.Errorf("left in the cluster: %q", left)
	}

	// Uninstalling without a drain deletes no records.
	h.awaitAnswer(h.Public.Addr, shop, "A", hub)
	h.awaitAtGandi(camera, release.SiteAddress)
}

// objects lists the objects of all kinds except Events. An empty namespace or selector matches everything.
func (h *suite) objects(ctx context.Context, namespace, selector string) []string {
	h.Helper()
	finder, err := discovery.NewDiscoveryClientForConfig(h.Cluster.Config)
	h.must(err)
	client, err := dynamic.NewForConfig(h.Cluster.Config)
	h.must(err)
	lists, err := finder.ServerPreferredResources()
	h.must(err)

	var out []string
	for _, list := range lists {
		version, err := schema.ParseGroupVersion(list.GroupVersion)
		h.must(err)
		for _, r := range list.APIResources {
			isOutsideNamespace := namespace != "" && !r.Namespaced
			if !slices.Contains(r.Verbs, "list") || r.Name == "events" || isOutsideNamespace {
				continue
			}
			kind := version.WithResource(r.Name)
			found, err := client.Resource(kind).Namespace(namespace).List(ctx, metav1.ListOptions{LabelSelector: selector})
			h.must(err)
			for _, u := range found.Items {
				name := u.GetName()
				if namespace == "" && u.GetNamespace() != "" {
					name = u.GetNamespace() + "/" + name
				}
				out = append(out, kind.GroupResource().String()+" "+name)
			}
		}
	}
	slices.Sort(out)
	return out
}
