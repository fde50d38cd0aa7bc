package backends_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/clienttls"
	"github.com/spokedns/spokedns/webhook/backend/etcd"
)

const etcdZone = "example.org"

func startEtcd(t *testing.T, cfg stack.EtcdConfig) *stack.Etcd {
	t.Helper()
	e, err := stack.ForTest(t).Etcd(t.Context(), cfg)
	if err != nil {
		t.Fatal(err)
	}
	return e
}

// The watch is disconnected, and the revisions that it misses are compacted.
func TestEtcdZoneIsReadAgainAfterCompaction(t *testing.T) {
	e := startEtcd(t, stack.EtcdConfig{NoSync: true})
	link := startProxy(t, strings.TrimPrefix(e.Endpoint, "http://"))
	b := openEtcd(t, etcd.Config{Endpoints: []string{"http://" + link.addr}, Timeout: time.Second})
	direct := openEtcd(t, etcd.Config{Endpoints: []string{e.Endpoint}})
	first := recordSet("one."+etcdZone, "A", 60, "192.0.2.1")
	second := recordSet("two."+etcdZone, "A", 60, "192.0.2.2")
	write(t, direct, backend.Change{New: &first})
	requireZone(t, b, etcdZone, first)

	link.mute.Store(true)
	link.hangUp()
	write(t, direct, backend.Change{Old: &first}, backend.Change{New: &second})
	client, err := e.Client()
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	resp, err := client.Get(t.Context(), "x") // the response for any key has the current revision
	if err != nil {
		t.Fatal(err)
	}
	if _, err := client.Compact(t.Context(), resp.Header.Revision); err != nil {
		t.Fatal(err)
	}
	requireUnreachable(t, b, "http://"+link.addr)

	link.mute.Store(false)
	eventually(t, func(ctx context.Context) error {
		_, err := b.List(ctx, etcdZone)
		return err
	})
	requireZone(t, b, etcdZone, second)
}

// If etcd dies during an apply, each unit is written completely or not at all. The next apply writes the rest.
func TestEtcdCrashLeavesOnlyCompleteUnits(t *testing.T) {
	e := startEtcd(t, stack.EtcdConfig{})
	b := openEtcd(t, etcd.Config{Endpoints: []string{e.Endpoint}})
	requireEmptyEtcdZone(t, b)
	changes, want := etcdHosts(5000)
	client, err := e.Client()
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()

	written := client.Watch(t.Context(), "/skydns/org/example/", clientv3.WithPrefix())
	failed := make(chan error, 1)
	go func() { failed <- b.Apply(t.Context(), etcdZone, changes) }()
	select {
	case <-written: // the first transaction is committed
	case <-time.After(stack.Patience):
		t.Fatal("the apply commits no transaction")
	}
	e.Kill()
	err = <-failed
	if !isTemporaryWith(err, e.Endpoint) {
		t.Fatalf("apply while etcd dies: %.300v, want a temporary error naming %s", err, e.Endpoint)
	}
	requireUnreachable(t, b, e.Endpoint)

	if err := e.Restart(t.Context()); err != nil {
		t.Fatal(err)
	}
	var left []backend.RRset
	eventually(t, func(ctx context.Context) (err error) {
		left, err = b.List(ctx, etcdZone)
		return err
	})
	if len(left)%2 != 0 || len(left) == 0 {
		t.Errorf("%d RRsets survived; want some, and each name with its ownership record", len(left))
	}
	if err := b.Apply(t.Context(), etcdZone, changes); err != nil {
		t.Fatalf("the same changes again: %.300v", err)
	}
	requireZone(t, b, etcdZone, want...)
}

// The revisions of the empty etcd start again from the beginning.
func TestEtcdDataLossIsDetected(t *testing.T) {
	s := stack.ForTest(t)
	e, err := s.Etcd(t.Context(), stack.EtcdConfig{NoSync: true})
	if err != nil {
		t.Fatal(err)
	}
	b := openEtcd(t, etcd.Config{Endpoints: []string{e.Endpoint}, Timeout: time.Second})
	changes, want := etcdHosts(50)
	write(t, b, changes...)
	requireZone(t, b, etcdZone, want...)

	e.Kill()
	if err := os.RemoveAll(filepath.Join(s.Dir, "etcd", "data")); err != nil {
		t.Fatal(err)
	}
	if err := e.Restart(t.Context()); err != nil {
		t.Fatal(err)
	}
	eventually(t, func(ctx context.Context) error {
		_, err := b.List(ctx, etcdZone)
		return err
	})
	requireEmptyEtcdZone(t, b)
	write(t, b, changes...)
	requireZone(t, b, etcdZone, want...)
}

func TestEtcdNeedsValidCredentialsAndARoleForTheZone(t *testing.T) {
	e := startEtcd(t, stack.EtcdConfig{NoSync: true, RootPassword: "root-secret"})
	if err := e.AddUser(t.Context(), "spokedns", "right", "/skydns/org/example/"); err != nil {
		t.Fatal(err)
	}
	set := recordSet("www."+etcdZone, "A", 60, "192.0.2.1")
	file := filepath.Join(t.TempDir(), "password")
	writeFile(t, file, "wrong\n")
	denied := func(t *testing.T, cfg etcd.Config, zone string, mentions ...string) {
		t.Helper()
		cfg.Endpoints = []string{e.Endpoint}
		b := openEtcd(t, cfg)
		_, listErr := b.List(t.Context(), zone)
		beside := recordSet("www."+zone, "A", 60, "192.0.2.1")
		applyErr := b.Apply(t.Context(), zone, []backend.Change{{New: &beside}})
		for _, err := range []error{listErr, applyErr} {
			if err == nil || backend.KindOf(err) != backend.Denied {
				t.Errorf("want denied, got: %v", err)
			}
			for _, m := range mentions {
				if err != nil && !strings.Contains(err.Error(), m) {
					t.Errorf("want a mention of %q in: %v", m, err)
				}
			}
		}
	}

	denied(t, etcd.Config{Username: "spokedns", Password: "wrong"}, etcdZone, `"spokedns"`, e.Endpoint, etcdZone)
	denied(t, etcd.Config{Username: "nobody", Password: "wrong"}, etcdZone, `"nobody"`)
	denied(t, etcd.Config{}, etcdZone, "username")
	denied(t, etcd.Config{Username: "spokedns", Password: "right"}, "example.net", `"spokedns"`, "example.net")

	// A role for the zone's prefix is sufficient, and a corrected password file is used without a restart.
	b := openEtcd(t, etcd.Config{Endpoints: []string{e.Endpoint}, Username: "spokedns", PasswordFile: file})
	if _, err := b.List(t.Context(), etcdZone); backend.KindOf(err) != backend.Denied {
		t.Errorf("list with the wrong password: %v, want denied", err)
	}
	writeFile(t, file, "right\n")
	requireEmptyEtcdZone(t, b)
	deep := recordSet("a.b."+etcdZone, "A", 60, "192.0.2.2")
	apex := recordSet(etcdZone, "A", 60, "192.0.2.3")
	write(t, b, backend.Change{New: &set}, backend.Change{New: &deep}, backend.Change{New: &apex})
	requireZone(t, b, etcdZone, set, deep, apex)
	write(t, b, backend.Change{Old: &set}, backend.Change{Old: &deep}, backend.Change{Old: &apex})
	requireEmptyEtcdZone(t, b)
}

func TestEtcdRejectedClientCertificateIsNamed(t *testing.T) {
	e := startEtcd(t, stack.EtcdConfig{NoSync: true, TLS: true})
	b := openEtcd(t, etcd.Config{Endpoints: []string{e.Endpoint}, TLS: clienttls.Files{CAFile: e.CAFile}, Timeout: time.Second})
	err := stack.Eventually(t.Context(), stack.Patience, func(ctx context.Context) error {
		_, err := b.List(ctx, etcdZone)
		if got := fmt.Sprint(err); !strings.Contains(got, `(tls.certFile is ""): remote error: tls: certificate required`) {
			return fmt.Errorf("the error does not name the certificate: %s", got)
		}
		return nil
	})
	if err != nil {
		t.Error(err)
	}
}

func TestEtcdOverTLS(t *testing.T) {
	s := stack.ForTest(t)
	e, err := s.Etcd(t.Context(), stack.EtcdConfig{NoSync: true, TLS: true, RootPassword: "root-secret"})
	if err != nil {
		t.Fatal(err)
	}
	c, err := s.CoreDNS(t.Context(), stack.CoreDNSConfig{Zones: []string{etcdZone}, Etcd: e, User: "root", Password: "root-secret"})
	if err != nil {
		t.Fatal(err)
	}
	right := clienttls.Files{CAFile: e.CAFile, CertFile: e.CertFile, KeyFile: e.KeyFile}
	cfg := func(tls clienttls.Files) etcd.Config {
		return etcd.Config{Endpoints: []string{e.Endpoint}, Username: "root", Password: "root-secret", TLS: tls, Timeout: 2 * time.Second}
	}

	b := openEtcd(t, cfg(right))
	set := recordSet("www."+etcdZone, "A", 60, "192.0.2.1")
	write(t, b, backend.Change{New: &set})
	requireZone(t, b, etcdZone, set)
	etcdLab{etcd: e, coredns: c}.verify(t, etcdZone, []backend.RRset{set})

	other := right
	other.ServerName = "etcd.internal" // also in the server's certificate
	requireZone(t, openEtcd(t, cfg(other)), etcdZone, set)

	wrong := right
	wrong.ServerName = "somebody.else"
	withoutCA := clienttls.Files{CertFile: e.CertFile, KeyFile: e.KeyFile}
	withoutClientCertificate := clienttls.Files{CAFile: e.CAFile}
	for mention, tls := range map[string]clienttls.Files{
		"somebody.else":     wrong,
		"unknown authority": withoutCA,
		"no answer":         withoutClientCertificate,
	} {
		_, err := openEtcd(t, cfg(tls)).List(t.Context(), etcdZone)
		if !isTemporaryWith(err, e.Endpoint) || !strings.Contains(err.Error(), mention) {
			t.Errorf("%v, want a temporary error naming %s and %q", err, e.Endpoint, mention)
		}
	}
}

// The error for a refused write must name the remedy.
func TestEtcdStaysReadableWhenFull(t *testing.T) {
	e := startEtcd(t, stack.EtcdConfig{NoSync: true, QuotaBytes: 1 << 20})
	b := openEtcd(t, etcd.Config{Endpoints: []string{e.Endpoint}})
	var fullErr error
	for i := range 100 {
		set := recordSet(fmt.Sprintf("text-%d.%s", i, etcdZone), "TXT", 60, strings.Repeat("x", 50_000))
		if fullErr = b.Apply(t.Context(), etcdZone, []backend.Change{{New: &set}}); fullErr != nil {
			break
		}
	}
	if !isTemporaryWith(fullErr, "compact") {
		t.Errorf("apply to a full etcd: %v, want a temporary error with a remedy", fullErr)
	}
	if sets, err := b.List(t.Context(), etcdZone); err != nil || len(sets) == 0 {
		t.Errorf("list of a full etcd: %d RRsets, %v", len(sets), err)
	}
}

func TestEtcdWritesThePermittedNamesBesideForbiddenOnes(t *testing.T) {
	e := startEtcd(t, stack.EtcdConfig{NoSync: true, RootPassword: "root"})
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	labels := strings.Split(etcdZone, ".")
	slices.Reverse(labels)
	prefix := "/skydns/" + strings.Join(labels, "/") + "/"
	must(e.AddUser(t.Context(), "apps", "secret", prefix+"apps/"))
	root, err := e.Client()
	must(err)
	defer func() { must(root.Close()) }()
	_, err = root.RoleGrantPermission(t.Context(), "apps", "/", clientv3.GetPrefixRangeEnd("/"), clientv3.PermissionType(clientv3.PermRead))
	must(err)
	existing := recordSet("mail."+etcdZone, "A", 60, "10.0.0.1")
	admin := openEtcd(t, etcd.Config{Endpoints: []string{e.Endpoint}, Username: "root", Password: "root"})
	must(admin.Apply(t.Context(), etcdZone, []backend.Change{{New: &existing}}))

	want := []backend.RRset{existing}
	var changes []backend.Change
	for i := range 200 {
		forbidden, permitted := recordSet(fmt.Sprintf("n%d.%s", i, etcdZone), "A", 60, "10.0.0.2"),
			recordSet(fmt.Sprintf("n%d.apps.%s", i, etcdZone), "A", 60, "10.0.0.2")
		changes, want = append(changes, backend.Change{New: &forbidden}, backend.Change{New: &permitted}), append(want, permitted)
	}
	b := openEtcd(t, etcd.Config{Endpoints: []string{e.Endpoint}, Username: "apps", Password: "secret"})
	if err := b.Apply(t.Context(), etcdZone, changes); backend.KindOf(err) != backend.Denied || len(backend.Errors(err)) != 200 {
		t.Errorf("got %d errors, want a denial for each forbidden name: %.300v", len(backend.Errors(err)), err)
	}
	requireZone(t, b, etcdZone, want...)
}

// etcdHosts returns the changes that create n hosts with an ownership record each, and the resulting RRsets.
func etcdHosts(n int) (changes []backend.Change, sets []backend.RRset) {
	for i := range n {
		name := fmt.Sprintf("host-%d.%s", i, etcdZone)
		a := recordSet(name, "A", 60, fmt.Sprintf("10.0.%d.%d", i/256, i%256))
		text := recordSet("a-"+name, "TXT", 60, "heritage=external-dns,external-dns/owner=hub")
		changes = append(changes, backend.Change{New: &a, Unit: name}, backend.Change{New: &text, Unit: name})
		sets = append(sets, a, text)
	}
	return changes, sets
}

// isTemporaryWith reports whether err is a temporary error that contains the text.
func isTemporaryWith(err error, text string) bool {
	return err != nil && backend.KindOf(err) == backend.Temporary && strings.Contains(err.Error(), text)
}

func requireEmptyEtcdZone(t *testing.T, b backend.Backend) {
	t.Helper()
	requireZone(t, b, etcdZone)
}

func requireUnreachable(t *testing.T, b backend.Backend, endpoint string) {
	t.Helper()
	sets, err := b.List(t.Context(), etcdZone)
	if sets != nil || !isTemporaryWith(err, endpoint) {
		t.Errorf("list without etcd: %d RRsets and %v, want a temporary error naming %s", len(sets), err, endpoint)
	}
}

func writeFile(t *testing.T, path, content string) {
	t.Helper()
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
}

func write(t *testing.T, b backend.Backend, changes ...backend.Change) {
	t.Helper()
	if err := b.Apply(t.Context(), etcdZone, changes); err != nil {
		t.Fatal(err)
	}
}
