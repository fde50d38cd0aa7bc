package authority_test

import (
	"crypto/tls"
	"crypto/x509"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes/fake"

	"github.com/spokedns/spokedns/corednsconfig/internal/authority"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func newAuthority(t *testing.T) authority.Authority {
	t.Helper()
	files, err := authority.Generate("test", time.Now())
	must(t, err)
	a, err := authority.Parse(files)
	must(t, err)
	return a
}

func TestCertificatesAreRenewedOnlyIfNecessary(t *testing.T) {
	a, now := newAuthority(t), time.Now()
	subject := authority.Subject{Name: "a", Lifetime: authority.Year}
	current, err := a.Issue(subject, now)
	must(t, err)
	for name, c := range map[string]struct {
		issuer  authority.Authority
		current authority.Files
		subject authority.Subject
		after   time.Duration
		kept    bool
	}{
		"before half of the lifetime": {a, current, subject, authority.Year/2 - time.Hour, true},
		"after half of the lifetime":  {a, current, subject, authority.Year/2 + time.Hour, false},
		"none yet":                    {a, nil, subject, 0, false},
		"another CA":                  {newAuthority(t), current, subject, 0, false},
		"another user":                {a, current, authority.Subject{Name: "b", Lifetime: authority.Year}, 0, false},
		"another host":                {a, current, authority.Subject{Name: "a", Hosts: []string{"::1"}, Lifetime: authority.Year}, 0, false},
	} {
		got, err := c.issuer.Renew(c.current, c.subject, now.Add(c.after))
		if err != nil || cmp.Equal(got, c.current) != c.kept || got.CommonName() != c.subject.Name {
			t.Errorf("%s: a certificate of %q, %v; want that the current one is kept: %t", name, got.CommonName(), err, c.kept)
		}
	}
}

func TestAClientCannotPoseAsServerOrCA(t *testing.T) {
	files, err := newAuthority(t).Issue(authority.Subject{Name: "a", Lifetime: time.Hour}, time.Now())
	must(t, err)
	pair, err := tls.X509KeyPair(files[authority.CertFile], files[authority.KeyFile])
	must(t, err)
	if diff := cmp.Diff([]x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}, pair.Leaf.ExtKeyUsage); diff != "" {
		t.Error(diff)
	}
	if _, err := authority.Parse(files); err == nil || !strings.Contains(err.Error(), "must be that of a CA") {
		t.Error(err)
	}
}

func TestTheCommandNeverReplacesTheCAOrForeignSecrets(t *testing.T) {
	secrets := fake.NewClientset().CoreV1().Secrets("dns")
	c := authority.Command{
		CASecret: "ca", EtcdSecret: "etcd", EtcdHosts: []string{"etcd.dns.svc"}, CoreDNSSecret: "coredns", CoreDNSUser: "u", RootSecret: "root",
	}
	want := func(written, problem string) {
		t.Helper()
		var out strings.Builder
		err := c.Ensure(t.Context(), secrets, time.Now(), &out)
		got := strings.Join(strings.Fields(strings.ReplaceAll(out.String(), "wrote Secret", "")), " ")
		if got != written || (err == nil) != (problem == "") || err != nil && !strings.Contains(err.Error(), problem) {
			t.Errorf("wrote %q, %v; want %q, %s", got, err, written, problem)
		}
	}

	_, err := secrets.Create(t.Context(), &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Name: "root"}}, metav1.CreateOptions{})
	must(t, err)
	want("", "another program has created Secret root")
	must(t, secrets.Delete(t.Context(), "root", metav1.DeleteOptions{}))
	want("ca etcd coredns root", "")
	want("", "")
	c.EtcdHosts = append(c.EtcdHosts, "10.0.0.54")
	want("etcd", "")
	must(t, secrets.Delete(t.Context(), "ca", metav1.DeleteOptions{}))
	want("", "restore Secret ca")
}
