package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"k8s.io/client-go/rest"

	"github.com/spokedns/spokedns/ipcontroller/detect/detecttest"
)

const (
	siteIP       = "5.9.10.11"
	otherIP      = "5.9.10.12"
	configMapKey = "configmaps/spokedns-wan-ip"
	leaseKey     = "leases/spokedns-ipcontroller"
)

// site simulates address providers on the Internet, and has an API server.
type site struct {
	t         *testing.T
	api       *apiServer
	providers []*detecttest.Operator
	args      []string
}

func newSite(t *testing.T) *site {
	ca, err := detecttest.NewCA()
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(t.TempDir(), "ca.pem")
	if err := os.WriteFile(file, ca.PEM, 0o600); err != nil {
		t.Fatal(err)
	}

	s := &site{t: t, api: newAPIServer(t), args: []string{
		"--namespace=dns", "--listen=127.0.0.1:0", "--ca-file=" + file, "--log-level=debug",
		"--lease-duration=2s", "--renew-deadline=1200ms", "--retry-period=200ms",
		"--canary=100ms", "--audit=1s", "--confirm=100ms", "--per-operator=100000",
	}}
	for i := range 5 {
		o, err := detecttest.Start(ca, "127.0.0.1")
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(o.Close)
		o.Say(netip.MustParseAddr(siteIP))
		s.providers = append(s.providers, o)
		s.args = append(s.args, fmt.Sprintf("--ipv4-sources=op%d=%s/", i, o.URL()))
	}
	return s
}

// reportAddress changes the address that all providers report.
func (s *site) reportAddress(a string) {
	for _, o := range s.providers {
		o.Say(netip.MustParseAddr(a))
	}
}

// replica is one running ipcontroller.
type replica struct {
	*controller
	log  *logBuffer
	end  context.CancelFunc
	done chan struct{}
}

type logBuffer struct {
	mu sync.Mutex
	bytes.Buffer
}

func (b *logBuffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.Buffer.Write(p)
}

// start runs a replica until it is stopped or the test ends.
func (s *site) start(name string) *replica {
	s.t.Helper()
	c, err := parse(append([]string{"--identity=" + name, "--node-name=node-of-" + name}, s.args...), os.Stdout, os.Stderr)
	if err != nil {
		s.t.Fatal(err)
	}
	r := &replica{log: &logBuffer{}, done: make(chan struct{})}
	log := slog.New(slog.NewTextHandler(r.log, &slog.HandlerOptions{Level: slog.LevelDebug}))
	r.controller, err = newController(c, &rest.Config{Host: s.api.URL, UserAgent: name}, log)
	if err != nil {
		s.t.Fatal(err)
	}

	var ctx context.Context
	ctx, r.end = context.WithCancel(context.Background())
	go func() {
		defer close(r.done)
		if err := r.run(ctx); err != nil {
			s.t.Errorf("%s: %v", name, err)
		}
	}()
	s.t.Cleanup(func() {
		r.end()
		<-r.done
		if s.t.Failed() {
			r.log.mu.Lock()
			defer r.log.mu.Unlock()
			s.t.Logf("%s:\n%s", name, r.log.String())
		}
	})
	return r
}

// waitFor waits for a condition. Its limit only stops a test that hangs.
func (s *site) waitFor(what string, condition func() bool) {
	s.t.Helper()
	limit := time.Now().Add(20 * time.Second)
	for !condition() {
		if time.Now().After(limit) {
			s.t.Fatalf("timeout while waiting for: %s\n%v\n%v", what, s.api.object(configMapKey), s.api.object(leaseKey))
		}
		time.Sleep(10 * time.Millisecond)
	}
}

func (s *site) published(a string) func() bool {
	return func() bool { return valueAt(s.api.object(configMapKey), "data", "ipv4") == a }
}

func (s *site) holder() string {
	h, _ := valueAt(s.api.object(leaseKey), "spec", "holderIdentity").(string)
	return h
}

// epoch returns the number of the replica's term as the leader, or -1 if it does not lead. It grows with the Lease's leaseTransitions.
func (r *replica) epoch() int64 { return r.epochPlusOne.Load() - 1 }

// get sends an HTTP request to a replica, as through a forwarded port.
func (r *replica) get(path string) (int, string) { return r.getAt("127.0.0.1", path) }

// getAt sends an HTTP request to an address of a replica.
func (r *replica) getAt(address, path string) (int, string) {
	ctx := context.WithValue(context.Background(), http.LocalAddrContextKey, &net.TCPAddr{IP: net.ParseIP(address)})
	w := httptest.NewRecorder()
	r.handler().ServeHTTP(w, httptest.NewRequestWithContext(ctx, http.MethodGet, path, nil))
	return w.Code, w.Body.String()
}

func TestLeaderAndFollower(t *testing.T) {
	s := newSite(t)
	a := s.start("a")
	s.waitFor("published", s.published(siteIP))
	b := s.start("b")
	s.waitFor("a serves the address", func() bool { return strings.Contains(a.body("/raw"), siteIP) })
	s.waitFor("b serves the address", func() bool { return strings.Contains(b.body("/raw"), siteIP) })
	if !a.leading() || b.leading() {
		t.Errorf("a leads: %t, b leads: %t", a.leading(), b.leading())
	}
	for _, r := range []*replica{a, b} {
		// A follower can read the ConfigMap before it has read the Lease.
		s.waitFor("/readyz responds with 200", func() bool {
			code, _ := r.get("/readyz")
			return code == http.StatusOK
		})
	}

	s.reportAddress(otherIP)
	s.waitFor("the change", s.published(otherIP))
	s.waitFor("b serves the new address", func() bool { return strings.Contains(b.body("/raw"), otherIP) })
	for _, want := range []string{
		`spokedns_wan_ip_changes_total{family="ipv4"} 2`, "spokedns_wan_ip_leader 1",
		`spokedns_wan_ip_rounds_total{family="ipv4",status="Verified"}`,
		`spokedns_wan_ip_discovery_duration_seconds_count{family="ipv4"}`,
		`spokedns_wan_ip_source_healthy{family="ipv4",source="op0"} 1`,
		`spokedns_wan_ip_info{address="` + otherIP + `",family="ipv4"} 1`,
	} {
		s.waitFor("metric "+want, func() bool { return strings.Contains(a.body("/metrics"), want) })
	}

	var raw struct {
		WAN struct {
			Usable bool
			IP     string
			Age    float64 `json:"age_seconds"`
		} `json:"wan_ip_state"`
		Record map[string]any `json:"record_state"`
		Poll   time.Time      `json:"poll_date"`
	}
	err := json.Unmarshal([]byte(b.body("/raw")), &raw)
	hasNewAddress := raw.WAN.Usable && raw.WAN.IP == otherIP
	isComplete := raw.Record != nil && !raw.Poll.IsZero()
	if err != nil || !hasNewAddress || !isComplete {
		t.Errorf("%v: %+v", err, raw)
	}
}

func (r *replica) body(path string) string {
	_, b := r.get(path)
	return b
}

func TestShutdownReleasesTheLease(t *testing.T) {
	s := newSite(t)
	a := s.start("a")
	s.waitFor("published", s.published(siteIP))
	a.end()
	<-a.done
	if h := s.holder(); h != "" {
		t.Errorf("%q still holds the Lease", h)
	}
	s.start("b")
	s.waitFor("b writes", func() bool {
		return valueAt(s.api.object(configMapKey), "metadata", "annotations", "wan.spokedns.io/holder") == "b"
	})
}

// A leader that cannot reach the API server stops, and the other replica becomes the leader. The former leader writes nothing after that.
func TestDisconnectedLeaderIsReplaced(t *testing.T) {
	s := newSite(t)
	a := s.start("a")
	s.waitFor("published", s.published(siteIP))
	b := s.start("b")

	s.api.withLock(func() { s.api.unanswered["a"] = true })
	s.waitFor("b leads", b.leading)
	if a.leading() {
		t.Error("both replicas lead")
	}
	s.reportAddress(otherIP)
	s.waitFor("b writes the change", s.published(otherIP))

	s.api.withLock(func() { s.api.unanswered["a"] = false })
	s.waitFor("a follows", func() bool { return strings.Contains(a.body("/raw"), otherIP) })
	if s.holder() != "b" {
		t.Errorf("%q has the lease", s.holder())
	}
	s.api.mu.Lock()
	defer s.api.mu.Unlock()
	if writers := strings.Join(s.api.writers, ""); strings.Contains(writers, "ba") {
		t.Errorf("a wrote after b: %s", writers)
	}
}

func TestUnavailableAPIServer(t *testing.T) {
	s := newSite(t)
	a := s.start("a")
	s.waitFor("published", s.published(siteIP))
	epoch := a.epoch()

	s.api.withLock(func() { s.api.down = true })
	s.waitFor("a stops leading", func() bool { return !a.leading() })
	s.reportAddress(otherIP)
	s.api.withLock(func() { s.api.down = false })
	s.waitFor("a leads again, and writes", s.published(otherIP))
	if a.epoch() <= epoch {
		t.Errorf("epoch %d after %d", a.epoch(), epoch)
	}
}

// Another program takes the Lease while the leader is running.
func TestLostLease(t *testing.T) {
	s := newSite(t)
	a := s.start("a")
	s.waitFor("published", s.published(siteIP))

	const otherEpoch = 40
	takenOver := s.api.object(leaseKey)
	spec := takenOver["spec"].(map[string]any)
	spec["holderIdentity"] = "other"
	spec["leaseTransitions"] = otherEpoch
	s.api.put(leaseKey, takenOver)
	s.waitFor("a stops leading", func() bool { return !a.leading() })
	s.waitFor("a leads again when the other holder does not renew the Lease", a.leading)
	if e := a.epoch(); e <= otherEpoch {
		t.Errorf("epoch %d", e)
	}
	s.reportAddress(otherIP)
	s.waitFor("a writes again", s.published(otherIP))
}

// A new Lease counts epochs from the beginning. The next leader must still get a higher epoch than the one in the ConfigMap.
func TestDeletedLease(t *testing.T) {
	s := newSite(t)
	a := s.start("a")
	s.waitFor("published", s.published(siteIP))

	// a acquires a released Lease with many transitions, and so writes a high epoch into the ConfigMap.
	const transitions = 70
	const epochOfA = transitions + 1
	released := s.api.object(leaseKey)
	spec := released["spec"].(map[string]any)
	spec["leaseTransitions"] = transitions
	spec["holderIdentity"] = ""
	s.api.put(leaseKey, released)
	s.waitFor("a has a high epoch", func() bool { return a.epoch() >= transitions })
	s.waitFor("a has written the epoch", func() bool {
		return valueAt(s.api.object(configMapKey), "metadata", "annotations", "wan.spokedns.io/epoch") == fmt.Sprint(a.epoch())
	})

	a.end()
	<-a.done
	s.api.remove(leaseKey)
	b := s.start("b")
	s.waitFor("b leads with a higher epoch", func() bool { return b.epoch() > epochOfA })
	s.reportAddress(otherIP)
	s.waitFor("b writes", s.published(otherIP))
}

func TestChangedConfigMapIsRestored(t *testing.T) {
	s := newSite(t)
	s.start("a")
	s.waitFor("published", s.published(siteIP))
	s.api.remove(configMapKey)
	s.waitFor("created again", s.published(siteIP))
	edited := s.api.object(configMapKey)
	edited["data"].(map[string]any)["ipv4"] = "9.9.9.9"
	s.api.put(configMapKey, edited)
	s.waitFor("restored", s.published(siteIP))
}

func TestFailingWriteIsReportedWhileItLasts(t *testing.T) {
	s := newSite(t)
	s.api.withLock(func() { s.api.readOnly = true })
	a := s.start("a")
	gaugeIs := func(value string) func() bool {
		return func() bool {
			return strings.Contains(a.body("/metrics"), "\nspokedns_wan_ip_write_failing "+value+"\n")
		}
	}
	s.waitFor("the claim fails", gaugeIs("1"))

	s.api.withLock(func() { s.api.readOnly = false })
	s.waitFor("published", s.published(siteIP))
	s.waitFor("the failure has ended", gaugeIs("0"))

	s.api.withLock(func() { s.api.readOnly = true })
	s.reportAddress(otherIP)
	s.waitFor("the update fails", gaugeIs("1"))

	s.api.withLock(func() { s.api.down = true })
	s.waitFor("a stops leading", func() bool { return !a.leading() })
	s.waitFor("a standby reports no failure", gaugeIs("0"))
}

// Without a quorum, the address is kept unchanged.
func TestWithoutQuorum(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	a := s.start("a")
	s.waitFor("published", s.published(siteIP))
	for _, provider := range s.providers[:2] { // two of five
		provider.Say(netip.MustParseAddr(otherIP))
	}
	s.waitFor("ambiguous", func() bool { return valueAt(s.api.object(configMapKey), "data", "ipv4_status") == "Ambiguous" })
	if !s.published(siteIP)() {
		t.Errorf("published %v", s.api.object(configMapKey))
	}
	s.reportAddress(siteIP)
	s.waitFor("verified again", func() bool { return valueAt(s.api.object(configMapKey), "data", "ipv4_status") == "Verified" })
	if !strings.Contains(a.body("/metrics"), `spokedns_wan_ip_rounds_total{family="ipv4",status="Ambiguous"}`) {
		t.Error("no metric for the round")
	}
}
