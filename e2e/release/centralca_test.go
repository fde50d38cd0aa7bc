package release_test

import (
	"context"
	"crypto/tls"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/spokedns/spokedns/e2e/release"
	"github.com/spokedns/spokedns/internal/pki"
)

// replacesCentralCA follows the three steps of the runbook.
func (h *suite) replacesCentralCA() {
	nextCA, err := pki.New("next", pki.PerTest)
	h.must(err)
	both := slices.Concat(h.secretFiles(release.Workload, "etcd-client")["ca.crt"], nextCA.PEM)
	h.trustCentrally(both)
	h.publishCentrally("both-cas")

	h.renew(release.Workload, "etcd-client", nextCA, both)
	for _, holder := range []string{"etcd", "root", "coredns"} {
		h.renew(release.Center, "dns-central-dns-"+holder, nextCA, nextCA.PEM) // as cert-manager does
	}
	h.eventually(func(context.Context) error {
		logs := h.kubectl(release.Center, "logs", "--selector=app.kubernetes.io/component=coredns", "--tail=-1")
		const coreDNSReplicas = 2
		if strings.Count(logs, "Reloading complete") < coreDNSReplicas {
			return fmt.Errorf("CoreDNS has not loaded its certificate:\n%s", logs)
		}
		return nil
	})
	h.publishCentrally("renewed")

	h.trustCentrally(nextCA.PEM)
}

// trustCentrally makes the webhook and the central DNS trust these CAs.
func (h *suite) trustCentrally(authorities []byte) {
	files := h.secretFiles(release.Workload, "etcd-client")
	files["ca.crt"] = authorities
	h.must(h.Secret(h.Context(), release.Workload, "etcd-client", files))
	h.must(os.WriteFile(filepath.Join(h.Dir, "ca.crt"), authorities, 0o600))
	h.runAtCenter(h.documented(centralRunbook("CertificateExpires"), `(helm upgrade .*)`))
}

// renew replaces the certificate in a Secret with one of the issuer, for the same names.
func (h *suite) renew(namespace, secret string, issuer *pki.Authority, trusted []byte) {
	files := h.secretFiles(namespace, secret)
	former, err := tls.X509KeyPair(files["tls.crt"], files["tls.key"])
	h.must(err)
	pair, err := issuer.Issue(pki.Subject{Name: former.Leaf.Subject.CommonName, Hosts: former.Leaf.DNSNames})
	h.must(err)
	maps.Copy(files, map[string][]byte{"tls.crt": pair.Cert, "tls.key": pair.Key, "ca.crt": trusted})
	h.must(h.Secret(h.Context(), namespace, secret, files))
}

func (h *suite) secretFiles(namespace, name string) map[string][]byte {
	secret, err := h.api.CoreV1().Secrets(namespace).Get(h.Context(), name, metav1.GetOptions{})
	h.must(err)
	return secret.Data
}
