package controller_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spokedns/spokedns/corednsconfig/api/v1alpha1"
)

// Leave implements controller.Central. It is logged among the actions of Helm, once for each membership.
func (h *helm) Leave(_ context.Context, cluster string) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	name := shortName(cluster)
	if h.behavior[name] == "stay" {
		return errors.New("the ConfigMap cannot be written")
	}
	if h.subdomains[name] != "" {
		h.log = append(h.log, "Left "+h.subdomains[name])
		delete(h.subdomains, name)
	}
	return nil
}

func joining(name string) *v1alpha1.DNSForwarding {
	f := withExternalDNS(forwarding(name, zone), "<cluster.name>")
	f.Spec.ExternalDNS.Installs[0].Join = true
	return f
}

func newJoinFixture(t *testing.T, clusters int) *fixture {
	w := newInstallFixture(t, numbered(clusters)...)
	w.central = w.helm
	return w
}

func TestWhenAClusterLeavesTheCentralDNS(t *testing.T) {
	const id = "kubeconfig/dns/c000"
	locked := func(w *fixture, change func()) {
		w.mu.Lock()
		defer w.mu.Unlock()
		change()
	}
	deleteCluster := func(w *fixture) { locked(w, func() { delete(w.clusters, id) }) }
	failListing := func(w *fixture) { locked(w, func() { w.failed[v1alpha1.Kubeconfig] = errors.New("timeout") }) }
	for name, c := range map[string]struct {
		event func(w *fixture)
		want  string
	}{
		"after the drain": {func(w *fixture) { w.delete("landscape") }, "Drained c000; Uninstalled c000; Left c000"},
		"if it is gone":   {deleteCluster, "Left c000"},
		"if its install no longer joins": {func(w *fixture) {
			w.change("landscape", func(f *v1alpha1.DNSForwarding) { f.Spec.ExternalDNS.Installs[0].Join = false })
		}, "Left c000"},
		"after a failure and a restart": {func(w *fixture) {
			w.helm.setBehavior("c000", "stay")
			deleteCluster(w)
			time.Sleep(2 * time.Hour)
			w.restart()
			w.helm.setBehavior("c000", "")
		}, "Left c000"},
		"not if the list cannot be read": {failListing, ""},
		"not if the list cannot be read after a restart": {func(w *fixture) {
			failListing(w)
			w.restart()
		}, ""},
		"not if it may be back": {func(w *fixture) {
			deleteCluster(w)
			time.Sleep(10 * time.Minute)
			failListing(w)
		}, ""},
		"not if it is back in time": {func(w *fixture) {
			deleteCluster(w)
			time.Sleep(10 * time.Minute)
			w.addCluster(id)
		}, ""},
		"not if it is unreachable": {func(w *fixture) { w.helm.setBehavior("c000", "error") }, ""},
		"not in mode Plan": {func(w *fixture) {
			w.change("landscape", func(f *v1alpha1.DNSForwarding) { f.Spec.Mode = v1alpha1.Plan })
			deleteCluster(w)
		}, ""},
		"not if the DNSForwarding is renamed": {func(w *fixture) {
			w.create(joining("renamed"))
			w.delete("landscape")
		}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newJoinFixture(t, 1)
				w.start(joining("landscape"))
				time.Sleep(5 * time.Minute)
				w.helm.takeActions() // forget the installation
				c.event(w)
				time.Sleep(2 * time.Hour) // longer than orphanAfter
				if got := w.helm.takeActions(); got != c.want {
					t.Errorf("%q, want %q", got, c.want)
				}
			})
		})
	}
}

func TestARefusedSubdomainDoesNotStopTheRollout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newJoinFixture(t, 3)
		w.helm.setBehavior("c000", "taken")
		w.clusters["kubeconfig/dns/c002"].Labels[v1alpha1.SubdomainLabel] = "other"
		w.start(joining("landscape"))
		time.Sleep(10 * time.Minute)
		w.wantInstalls("landscape", "c000=SubdomainRefused c001=Installed c002=Installed")
		if got, want := w.helm.contents(), "c001=external-dns/external-dns c001; c002=external-dns/external-dns other"; got != want {
			t.Errorf("%s, want %s", got, want)
		}
	})
}
