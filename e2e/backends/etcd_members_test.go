package backends_test

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"strings"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/etcd"
)

// A partitioned member still responds to clients. The backend must use another member without waiting for it.
func TestEtcdMemberWithoutALeaderIsAvoided(t *testing.T) {
	e := startEtcd(t, stack.EtcdConfig{NoSync: true})
	direct := openEtcd(t, etcd.Config{Endpoints: []string{e.Endpoint}})
	b := openEtcd(t, etcd.Config{Endpoints: []string{leaderlessMember(t), e.Endpoint}, Timeout: 2 * time.Second})
	for i := range 10 {
		for _, zone := range []string{"example.org", "example.net"} { // both zones share the client's connections
			theirs := recordSet(fmt.Sprintf("theirs%d.%s", i, zone), "A", 60, "192.0.2.1")
			ours := recordSet(fmt.Sprintf("ours%d.%s", i, zone), "A", 60, "192.0.2.2")
			if err := direct.Apply(t.Context(), zone, []backend.Change{{New: &theirs}}); err != nil {
				t.Fatal(err)
			}
			if err := b.Apply(t.Context(), zone, []backend.Change{{New: &ours}}); err != nil {
				t.Errorf("apply %d to %s: %v", i, zone, err)
			}
			sets, err := b.List(t.Context(), zone)
			want := 2 * (i + 1) // each round adds theirs and ours
			if err != nil || len(sets) != want {
				t.Errorf("list %d of %s: %d RRsets, %v", i, zone, len(sets), err)
			}
		}
	}
}

// leaderlessMember is the endpoint of an etcd whose only peer is gone.
func leaderlessMember(t *testing.T) (endpoint string) {
	t.Helper()
	program, err := stack.Tool("etcd")
	if err != nil {
		t.Fatal(err)
	}
	s := stack.ForTest(t)
	freeURL := func() string {
		t.Helper()
		port, err := stack.FreePort()
		if err != nil {
			t.Fatal(err)
		}
		return fmt.Sprintf("http://127.0.0.1:%d", port)
	}
	var clientURLs, peerURLs, cluster []string
	for i := range 2 {
		clientURLs = append(clientURLs, freeURL())
		peerURLs = append(peerURLs, freeURL())
		cluster = append(cluster, fmt.Sprintf("m%d=%s", i, peerURLs[i]))
	}

	var members [2]*stack.Part
	for i := range members {
		name := fmt.Sprintf("m%d", i)
		client, peer := clientURLs[i], peerURLs[i]
		cmd := exec.Command(program,
			"--name", name, "--data-dir", t.TempDir(), "--log-level", "warn", "--unsafe-no-fsync",
			"--listen-client-urls", client, "--advertise-client-urls", client, "--listen-peer-urls", peer,
			"--initial-advertise-peer-urls", peer, "--initial-cluster", strings.Join(cluster, ","))
		members[i], err = s.Start(t.Context(), name, func(context.Context) error { return nil }, cmd)
		if err != nil {
			t.Fatal(err)
		}
	}

	client, err := clientv3.New(clientv3.Config{Endpoints: clientURLs[:1], Logger: zap.NewNop()})
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	write := func(ctx context.Context) error {
		ctx, cancel := context.WithTimeout(clientv3.WithRequireLeader(ctx), time.Second)
		defer cancel()
		_, err := client.Txn(ctx).Then(clientv3.OpPut("x", "x")).Commit()
		return err
	}
	eventually(t, write)

	members[1].Kill()
	eventually(t, func(ctx context.Context) error {
		if err := write(ctx); !errors.Is(err, rpctypes.ErrNoLeader) {
			return fmt.Errorf("%s does not know that it has no leader: %w", clientURLs[0], err)
		}
		return nil
	})
	return clientURLs[0]
}

func TestEtcdSlowZoneIsListedDespiteCallerTimeouts(t *testing.T) {
	e := startEtcd(t, stack.EtcdConfig{NoSync: true})
	changes, _ := etcdHosts(2000)
	write(t, openEtcd(t, etcd.Config{Endpoints: []string{e.Endpoint}}), changes...)
	slow := startProxy(t, strings.TrimPrefix(e.Endpoint, "http://"))
	slow.beforeForward = func(int64) { time.Sleep(10 * time.Millisecond) }
	b := openEtcd(t, etcd.Config{Endpoints: []string{"http://" + slow.addr}, Timeout: 10 * time.Second})
	const attempts = 30
	for range attempts {
		ctx, cancel := context.WithTimeout(t.Context(), 500*time.Millisecond)
		sets, err := b.List(ctx, etcdZone)
		cancel()
		if err == nil && len(sets) == len(changes) {
			return
		}
		if sets != nil || backend.KindOf(err) != backend.Temporary {
			t.Fatalf("%d RRsets and %v, want a temporary error alone", len(sets), err)
		}
	}
	t.Error("the zone is never listed")
}
