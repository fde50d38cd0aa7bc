package server

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/spokedns/spokedns/internal/pki"
	"github.com/spokedns/spokedns/webhook/backend/azuredns"
	"github.com/spokedns/spokedns/webhook/backend/chain"
	"github.com/spokedns/spokedns/webhook/backend/clienttls"
	"github.com/spokedns/spokedns/webhook/backend/clouddns"
	"github.com/spokedns/spokedns/webhook/backend/etcd"
	"github.com/spokedns/spokedns/webhook/backend/gandi"
	"github.com/spokedns/spokedns/webhook/backend/rfc2136"
	"github.com/spokedns/spokedns/webhook/backend/route53"
	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/server/backendkind"
)

func TestMetricsShowExpiryOfCertificates(t *testing.T) {
	dir := t.TempDir()
	authority, err := pki.New("test", time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(dir, "cert.pem")
	if err := os.WriteFile(file, authority.PEM, 0o600); err != nil {
		t.Fatal(err)
	}
	files := clienttls.Files{CAFile: file, CertFile: file}

	var f *config.File
	registry := prometheus.NewPedanticRegistry()
	registry.MustRegister(newCertificates(func() *config.File { return f }))
	gather := func() map[string]time.Time {
		t.Helper()
		families, err := registry.Gather()
		if err != nil {
			t.Fatal(err)
		}
		out := map[string]time.Time{}
		for _, family := range families {
			for _, m := range family.GetMetric() {
				labels := ""
				for _, l := range m.GetLabel() {
					labels += l.GetValue() + " "
				}
				out[labels] = time.Unix(int64(m.GetGauge().GetValue()), 0)
			}
		}
		return out
	}
	if got := gather(); len(got) > 0 {
		t.Errorf("got %v before the first configuration, want none", got)
	}

	f = &config.File{}
	f.Server.TLS.CertFile = file
	// A key has the labels backend, certificate and view, each followed by a space. The server has no backend and no view.
	want := []string{" server  "}
	foundBackends := 0
	for kind, settings := range map[string]config.Settings{
		"azuredns": &azuredns.Config{TLS: files},
		"chain":    &chain.Config{TLS: files},
		"clouddns": &clouddns.Config{TLS: files},
		"etcd":     &etcd.Config{TLS: files},
		"gandi":    &gandi.Config{TLS: files},
		"rfc2136":  &rfc2136.Config{TLS: rfc2136.TLS{Files: files}},
		"route53":  &route53.Config{},
		"memory":   &backendkind.Memory{},
	} {
		f.Views = append(f.Views, config.View{View: policy.View{Name: "v-" + kind}, Backend: config.Section{Kind: kind, Settings: settings}})
		if backendkind.TLSFiles(settings) == files {
			foundBackends++
			want = append(want, fmt.Sprintf("%s authorities v-%s ", kind, kind), fmt.Sprintf("%s client v-%s ", kind, kind))
		}
	}
	const withTLS = 6 // all but route53 and memory
	if foundBackends != withTLS {
		t.Errorf("certificates of %d backends are found, want %d", foundBackends, withTLS)
	}
	got := gather()
	if len(got) != len(want) {
		t.Errorf("got %v, want %q", got, want)
	}
	for _, labels := range want {
		if left := time.Until(got[labels]); left < 0 || left > time.Hour {
			t.Errorf("%q expires at %v, want within an hour", labels, got[labels])
		}
	}
}
