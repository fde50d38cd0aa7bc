package charts_test

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/spokedns/spokedns/corednsconfig/central"
	"github.com/spokedns/spokedns/corednsconfig/etcdclient"
	"github.com/spokedns/spokedns/e2e/stack"
)

const firstEtcdMember = "edge-central-dns-etcd-0.edge-central-dns-etcd-members.dns.svc"

// etcdMembers runs the rendered commands of etcd's pods. It replaces only paths, host names and ports.
type etcdMembers struct {
	*testing.T
	*stack.Stack
	pod                                  corev1.PodSpec
	ca                                   *certificates
	clientPorts, peerPorts, metricsPorts []string
	running                              [3]*stack.Part
}

// An init container copies corednsconfig from the setup image into etcd's pods, to start their members.
func TestEtcdMembersRejoinUnlessThatIsTurnedOff(t *testing.T) {
	for values, wantInitContainer := range map[string]bool{
		"etcd.rejoin=Auto": true, "etcd.rejoin=Always": true, "etcd.rejoin=Never": false, "setup.enabled=false": false,
	} {
		text, err := manifest(t, chartDir(t, "central-dns"), "testdata/central-dns/least.yaml", "--set", values)
		hasInitContainer := strings.Contains(text, "copy-program")
		if err != nil || hasInitContainer != wantInitContainer {
			t.Errorf("%s: want the init container: %t (error: %v)", values, wantInitContainer, err)
		}
	}
}

func TestACentralEtcdMemberJoinsAgainWithoutItsData(t *testing.T) {
	m := newEtcdMembers(t)
	for i := range m.running {
		m.start(i)
	}
	m.awaitReady()

	// Store a key, and turn authentication on.
	root := m.client(0)
	m.eventually(func(ctx context.Context) error {
		if _, err := root.Put(ctx, "key", "value"); err != nil {
			return err
		}
		const noRootPassword = ""
		_, err := central.Enable(ctx, root, noRootPassword)
		return err
	})

	// One member loses its data. The serializable read is answered from its own copy.
	m.wipe(2)
	m.start(2)
	m.awaitReady()
	read, err := m.client(2).Get(t.Context(), "key", clientv3.WithSerializable())
	m.must(err)
	if read.Count != 1 {
		t.Error("the member has not received the data")
	}

	// It loses its data again, and starts before the others. So it starts with its initial ID, which they have removed.
	m.running[0].Kill()
	m.running[1].Kill()
	m.wipe(2)
	m.start(2)
	m.eventually(func(context.Context) error {
		_, err := os.Stat(filepath.Join(m.volume(2), "data", "member", "wal"))
		return err
	})
	m.start(0)
	m.start(1)
	m.awaitReady()
	if read, err := m.client(2).Get(t.Context(), "key", clientv3.WithSerializable()); err != nil || read.Count != 1 {
		t.Errorf("the member has not received the data: %v, %v", read, err)
	}

	// Two empty members must not create a second cluster beside the one that has the data.
	m.wipe(0)
	m.wipe(1)
	m.start(0)
	m.start(1)
	for _, member := range m.running[:2] {
		m.eventually(func(context.Context) error {
			if log := member.LogTail(1); !strings.Contains(log, "needs a quorum") {
				return fmt.Errorf("%s does not wait: %s", member.Name, log)
			}
			return nil
		})
	}
}

func newEtcdMembers(t *testing.T) *etcdMembers {
	t.Helper()
	r := render(t, chartDir(t, "central-dns"), "testdata/central-dns/least.yaml")
	m := &etcdMembers{
		T:            t,
		Stack:        stack.ForTest(t),
		pod:          get[appsv1.StatefulSet](r, "StatefulSet", "edge-central-dns-etcd").Spec.Template.Spec,
		clientPorts:  freePorts(t, 3),
		peerPorts:    freePorts(t, 3),
		metricsPorts: freePorts(t, 3),
	}
	m.ca = newCertificates(t, m.Dir)
	m.ca.issue("etcd-tls", "etcd", firstEtcdMember)
	m.ca.issue("etcd-root", "root")
	program, err := stack.Program(t.Context(), "corednsconfig")
	m.must(err)
	if out, err := exec.Command(program, m.localArgs(0, m.pod.InitContainers[0].Args)...).CombinedOutput(); err != nil {
		t.Fatalf("the init container: %v: %s", err, out)
	}
	return m
}

// localArgs replaces the paths, host names and ports of a member's pod by local ones.
func (m *etcdMembers) localArgs(member int, args []string) (local []string) {
	etcd, err := stack.Tool("etcd-v3.6")
	m.must(err)
	pairs := []string{
		"/etc/", m.Dir + "/",
		"/opt/spokedns", m.Dir,
		"/var/lib/etcd", m.volume(member),
		"/usr/local/bin/etcd", etcd,
		"0.0.0.0", "127.0.0.1",
		":2379", m.clientPorts[member],
		":2380", m.peerPorts[member],
		":2381", m.metricsPorts[member],
	}
	for i, port := range m.peerPorts {
		host := fmt.Sprintf("edge-central-dns-etcd-%d.edge-central-dns-etcd-members.dns.svc", i)
		pairs = append(pairs,
			host+":2380", "127.0.0.1"+port,
			host+":2379", "127.0.0.1"+m.clientPorts[i],
		)
	}
	for _, arg := range args {
		arg = strings.ReplaceAll(arg, "$(POD_NAME)", fmt.Sprint("edge-central-dns-etcd-", member))
		local = append(local, strings.NewReplacer(pairs...).Replace(arg))
	}
	return local
}

func (m *etcdMembers) volume(member int) string {
	return filepath.Join(m.Dir, fmt.Sprint("volume-", member))
}

func (m *etcdMembers) start(member int) {
	etcd := m.pod.Containers[0]
	command := m.localArgs(member, slices.Concat(etcd.Command, etcd.Args))
	part, err := m.Start(m.Context(), fmt.Sprint("etcd-", member), nil, exec.Command(command[0], command[1:]...))
	m.must(err)
	m.running[member] = part
}

func (m *etcdMembers) wipe(member int) {
	m.running[member].Kill()
	m.must(os.RemoveAll(m.volume(member)))
}

// awaitReady waits for all members. Like the kubelet, it restarts those that exit. A new member exits if a peer has not yet seen
// its addition.
func (m *etcdMembers) awaitReady() {
	m.Helper()
	for i, port := range m.metricsPorts {
		m.eventually(func(ctx context.Context) error {
			select {
			case <-m.running[i].Done():
				m.start(i)
			default:
			}
			_, err := stack.Get(ctx, http.DefaultClient, "http://127.0.0.1"+port+"/readyz")
			return err
		})
	}
}

func (m *etcdMembers) client(member int) *clientv3.Client {
	root := filepath.Join(m.Dir, "etcd-root")
	client, err := etcdclient.Connect(m.Context(), etcdclient.Options{
		Endpoints: []string{"https://127.0.0.1" + m.clientPorts[member]},
		CAFile:    root + "/ca.crt", CertFile: root + "/tls.crt", KeyFile: root + "/tls.key",
	}, stack.Patience)
	m.must(err)
	m.Cleanup(func() { _ = client.Close() })
	return client
}

func (m *etcdMembers) eventually(check func(context.Context) error) {
	m.Helper()
	m.must(stack.Eventually(m.Context(), stack.Patience, check))
}

func (m *etcdMembers) must(err error) {
	m.Helper()
	if err != nil {
		m.Fatal(err)
	}
}
