package charts_test

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/e2e/stack"
)

const allowedPeerFlag = "--peer-cert-allowed-hostname="

// The members start without the restriction, as in earlier releases, and are upgraded in the order of a StatefulSet.
func TestOnlyMembersUseThePeerPortOfTheCentralEtcd(t *testing.T) {
	m := newEtcdMembers(t)
	m.ca.issue("joined", "skydns.joined.workload01.k3f9")
	m.ca.issue("same-common-name", "etcd")
	etcd := &m.pod.Containers[0]
	rendered := etcd.Args
	etcd.Args = slices.DeleteFunc(slices.Clone(rendered), func(arg string) bool { return strings.HasPrefix(arg, allowedPeerFlag) })
	for i := range m.running {
		m.start(i)
	}
	m.awaitReady()

	etcd.Args = rendered
	for i := len(m.running) - 1; i >= 0; i-- {
		m.must(m.usePeerPort(i, "joined")) // so only the upgrade can be the reason for the refusal below
		m.running[i].Kill()
		m.awaitWrite((i + 1) % len(m.running))
		m.start(i)
		m.awaitReady()
		m.awaitWrite(i)

		m.must(m.usePeerPort(i, "etcd-tls"))
		for _, client := range []string{"joined", "same-common-name", "etcd-root"} {
			if m.usePeerPort(i, client) == nil {
				t.Errorf("the peer port of member %d accepts the certificate %s", i, client)
			}
		}
	}
}

func TestTheCertificateOfTheCentralEtcdHasTheAllowedName(t *testing.T) {
	for values, request := range map[string]string{
		"tls.createCA=true": `"--etcd-host=%s"`,
		"tls.certManager.enabled=true,tls.certManager.issuerRef.name=landscape": "- %s\n",
	} {
		text, err := manifest(t, chartDir(t, "central-dns"), "testdata/central-dns/least.yaml", "--set", values)
		if err != nil {
			t.Fatal(err)
		}
		for _, want := range []string{allowedPeerFlag + firstEtcdMember + "\n", fmt.Sprintf(request, firstEtcdMember)} {
			if !strings.Contains(text, want) {
				t.Errorf("%s: the manifest lacks %q", values, want)
			}
		}
	}
}

// awaitWrite waits until a write at the member succeeds, which needs a quorum.
func (m *etcdMembers) awaitWrite(member int) {
	m.Helper()
	client := m.client(member)
	m.eventually(func(ctx context.Context) error {
		_, err := client.Put(ctx, "key", "value")
		return err
	})
}

// usePeerPort requests the list of members with the certificate of a Secret.
func (m *etcdMembers) usePeerPort(member int, secret string) error {
	m.Helper()
	pair, err := tls.LoadX509KeyPair(filepath.Join(m.Dir, secret, "tls.crt"), filepath.Join(m.Dir, secret, "tls.key"))
	m.must(err)
	config := &tls.Config{RootCAs: x509.NewCertPool(), Certificates: []tls.Certificate{pair}}
	config.RootCAs.AddCert(m.ca.ca)
	client := &http.Client{Transport: &http.Transport{TLSClientConfig: config}}
	defer client.CloseIdleConnections()
	_, err = stack.Get(m.Context(), client, "https://127.0.0.1"+m.peerPorts[member]+"/members")
	return err
}
