package controller

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"math/big"
	"runtime"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/prometheus/client_golang/prometheus"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"

	"github.com/spokedns/spokedns/corednsconfig/api/v1alpha1"
	"github.com/spokedns/spokedns/corednsconfig/fleet"
)

// configWithCert returns a client configuration whose certificate expires at end.
func configWithCert(t *testing.T, end time.Time) *rest.Config {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{SerialNumber: big.NewInt(1), NotAfter: end}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		t.Fatal(err)
	}
	return &rest.Config{TLSClientConfig: rest.TLSClientConfig{CertData: pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})}}
}

const (
	expiryMetric    = "spokedns_corednsconfig_certificate_expiry_timestamp_seconds"
	installedMetric = "spokedns_corednsconfig_external_dns_clusters"
)

// scrape returns the values of a gauge by its only label.
func scrape(t *testing.T, registry prometheus.Gatherer, name string) map[string]float64 {
	t.Helper()
	families, err := registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	out := map[string]float64{}
	for _, f := range families {
		if f.GetName() != name {
			continue
		}
		for _, s := range f.GetMetric() {
			out[s.GetLabel()[0].GetValue()] = s.GetGauge().GetValue()
		}
	}
	return out
}

func TestCertificateExpiryIsExportedPerCluster(t *testing.T) {
	registry := prometheus.NewPedanticRegistry()
	m := NewMetrics(registry)
	shown := func() map[string]float64 { return scrape(t, registry, expiryMetric) }

	soon, late := time.Unix(2_000_000_000, 0), time.Unix(3_000_000_000, 0)
	clusters := map[string]fleet.Cluster{
		"a":      {ID: "a", Config: configWithCert(t, soon)},
		"b":      {ID: "b", Config: configWithCert(t, late)},
		"token":  {ID: "token", Config: &rest.Config{BearerToken: "x"}},
		"none":   {ID: "none", Err: &fleet.Unusable{Reason: fleet.NoKubeconfig}},
		"broken": {ID: "broken", Config: &rest.Config{TLSClientConfig: rest.TLSClientConfig{CertData: []byte("no PEM")}}},
	}
	m.setCertificateExpiry(fleet.Listing{Clusters: clusters})
	both := map[string]float64{"a": float64(soon.Unix()), "b": float64(late.Unix())}
	if diff := cmp.Diff(both, shown()); diff != "" {
		t.Errorf("want -, got +:\n%s", diff)
	}

	delete(clusters, "b")
	m.setCertificateExpiry(fleet.Listing{Clusters: clusters, Failed: map[v1alpha1.Source]error{v1alpha1.Local: errors.New("x")}})
	if diff := cmp.Diff(both, shown()); diff != "" {
		t.Errorf("a source could not be listed: want -, got +:\n%s", diff)
	}

	m.setCertificateExpiry(fleet.Listing{Clusters: clusters})
	if diff := cmp.Diff(map[string]float64{"a": float64(soon.Unix())}, shown()); diff != "" {
		t.Errorf("a cluster is gone: want -, got +:\n%s", diff)
	}
}

func TestScrapeDuringAnUpdateIsComplete(t *testing.T) {
	const clusterCount = 100
	end := time.Unix(2_000_000_000, 0)
	config := configWithCert(t, end)
	listing := fleet.Listing{Clusters: map[string]fleet.Cluster{}}
	fwd := &forwarding{clusters: map[string]*v1alpha1.ClusterStatus{}}
	ends := map[string]float64{}
	for i := range clusterCount {
		id := strconv.Itoa(i)
		listing.Clusters[id] = fleet.Cluster{ID: id, Config: config}
		fwd.clusters[id] = &v1alpha1.ClusterStatus{Conditions: []metav1.Condition{{Type: v1alpha1.ExternalDNSInstalled, Reason: "Installed"}}}
		ends[id] = float64(end.Unix())
	}
	c := &Controller{forwardings: map[string]*forwarding{"landscape": fwd}}

	for name, metric := range map[string]struct {
		update func(*Metrics)
		want   map[string]float64
	}{
		expiryMetric:    {func(m *Metrics) { m.setCertificateExpiry(listing) }, ends},
		installedMetric: {func(m *Metrics) { m.update(c) }, map[string]float64{"Installed": clusterCount}},
	} {
		t.Run(name, func(t *testing.T) {
			registry := prometheus.NewRegistry()
			m := NewMetrics(registry)
			metric.update(m)
			var updates sync.WaitGroup
			t.Cleanup(updates.Wait)
			updates.Go(func() {
				for t.Context().Err() == nil {
					metric.update(m)
					runtime.Gosched()
				}
			})
			for range 500 {
				if diff := cmp.Diff(metric.want, scrape(t, registry, name)); diff != "" {
					t.Fatalf("want -, got +:\n%s", diff)
				}
			}
		})
	}
}

func TestReasonWithoutClustersHasNoSeries(t *testing.T) {
	registry := prometheus.NewPedanticRegistry()
	m := NewMetrics(registry)
	for _, reason := range []string{"Installing", "Installed"} {
		status := &v1alpha1.ClusterStatus{Conditions: []metav1.Condition{{Type: v1alpha1.ExternalDNSInstalled, Reason: reason}}}
		m.update(&Controller{forwardings: map[string]*forwarding{"landscape": {clusters: map[string]*v1alpha1.ClusterStatus{"a": status}}}})
		if diff := cmp.Diff(map[string]float64{reason: 1}, scrape(t, registry, installedMetric)); diff != "" {
			t.Errorf("want -, got +:\n%s", diff)
		}
	}
}
