package updateurl

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/spokedns/spokedns/ipcontroller/wanip"
)

// lab is a site with several URLs, for simulated time. Its world stores the calls.
type lab struct {
	*world
	targets []Target
	urls    map[string]string // by Secret
	site    addresses
	encoded *corev1.ConfigMap // of site, at encodedAt
	serve   func(r *http.Request, body string) (status int, answer string)

	encodedAt time.Time
	callers   []*Caller
	stop      func()
}

func inLab(t *testing.T, test func(*lab)) {
	inWorld(t, func(w *world) {
		l := &lab{world: w, urls: map[string]string{}, site: addresses{first4, first6}, stop: func() {}}
		defer func() { l.stop() }()
		test(l)
	})
}

func (l *lab) add(secret, url, post string) {
	l.targets, l.urls[secret] = append(l.targets, Target{Secret: secret, Post: post}), url
}

// powerOn starts a replica. To save time, it checks rarely while nothing can happen, and is woken by each change.
func (l *lab) powerOn() {
	l.after(0, func() { l.readOnly = false })
	var callers []*Caller
	callers = NewCallers(Config{
		Targets: l.targets, Secrets: labSecrets{l}, ConfigMaps: l, ConfigMap: wanip.DefaultName,
		MayCall: func(wanip.Leader) bool { return true }, Called: func(string, Status) {},
		Checked: func(secret string, previous, current Status) {
			if last := callers[len(callers)-1]; secret != last.Secret() && previous != current {
				last.Wake() // the message URL
			}
		},
	})
	ctx, cancel := context.WithCancel(l.t.Context())
	var running sync.WaitGroup
	for _, c := range callers {
		c.transport = func(template) http.RoundTripper { return l }
		c.interval = func() time.Duration {
			if slices.ContainsFunc(*c.findings.Load(), func(f finding) bool { return f.State != Accepted && f.State != Refused && !f.isIdle }) {
				return time.Minute
			}
			return 6 * time.Hour
		}
		running.Go(func() { c.Run(ctx) })
	}
	l.callers, l.stop = callers, func() { cancel(); running.Wait() }
	synctest.Wait()
}

// powerOff ends the replica, which can store nothing more.
func (l *lab) powerOff() {
	l.after(0, func() { l.readOnly = true })
	l.stop()
}

// change changes the lab, and lets time pass.
func (l *lab) change(d time.Duration, change func()) {
	l.after(d, func() {
		change()
		l.encoded = nil
		for _, c := range l.callers {
			c.Wake()
		}
	})
}

func (l *lab) RoundTrip(r *http.Request) (*http.Response, error) {
	body, _ := io.ReadAll(r.Body)
	l.mu.Lock()
	defer l.mu.Unlock()
	status, answer := l.serve(r, string(body))
	if status == 0 {
		return nil, errors.New("no connection")
	}
	return &http.Response{StatusCode: status, Body: io.NopCloser(strings.NewReader(answer))}, nil
}

func (l *lab) Get(ctx context.Context, name string, options metav1.GetOptions) (*corev1.ConfigMap, error) {
	if name != wanip.DefaultName {
		return l.world.Get(ctx, name, options)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	var err error
	if now := time.Now(); l.encoded == nil || now.Sub(l.encodedAt) > wanip.StaleAfter/2 {
		found := func(a, former netip.Addr) wanip.Finding {
			if at := now.Add(-day); !a.IsValid() {
				return wanip.Finding{Status: wanip.Verified, Addr: former, DetectedAt: at, VerifiedAt: at, ChangedAt: at}
			}
			return wanip.Finding{Status: wanip.Verified, Addr: a, DetectedAt: now, VerifiedAt: now, ChangedAt: now}
		}
		l.encodedAt = now
		v4, v6 := found(l.site.IPv4, first4), found(l.site.IPv6, first6)
		l.encoded, err = wanip.Encode(wanip.State{IPv4: v4, IPv6: v6, WrittenAt: now, Sequence: 1})
	}
	return l.encoded, err
}

type labSecrets struct{ *lab }

func (s labSecrets) Get(_ context.Context, name string, _ metav1.GetOptions) (*corev1.Secret, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return secretWith("url", s.urls[name]), nil
}

// script runs a URL and a message URL. It returns a function that compares the queries and the messages since its last call.
func (l *lab) script(url string, answer func(query string) string) (expect func(want ...string)) {
	var got []string
	l.add("dns", url, "")
	l.add("ntfy", "https://ntfy.sh/topic", "Now at {ipv4}")
	l.serve = func(r *http.Request, body string) (int, string) {
		if !strings.HasPrefix(body, "Now at") {
			subject, _, _ := strings.Cut(strings.TrimPrefix(body, "spokedns: the update URL in Secret "), ":")
			got = append(got, r.URL.RawQuery+subject)
		}
		if r.Method == http.MethodPost {
			return http.StatusOK, "{}"
		}
		return http.StatusOK, answer(r.URL.RawQuery)
	}
	l.powerOn()
	l.wait(time.Minute)
	return func(want ...string) {
		l.t.Helper()
		l.after(0, func() {
			if !slices.Equal(slices.Sorted(slices.Values(got)), slices.Sorted(slices.Values(want))) {
				l.t.Errorf("got %q, want %q", got, want)
			}
			got = nil
		})
	}
}

func TestRefusalConcernsOnlyItsHost(t *testing.T) {
	inLab(t, func(l *lab) {
		expect := l.script("https://dynupdate.no-ip.com/nic/update?hostname=a,gone,b&myip={ipv4}", func(query string) string {
			hosts := strings.TrimPrefix(strings.Split(query, "&")[0], "hostname=")
			return strings.NewReplacer("gone", "nohost", "a", "good", "b", "good", ",", "\r\n").Replace(hosts)
		})
		expect("hostname=a,gone,b&myip=5.9.10.11", "dns (host 2 of 3) fails")
		l.powerOff()
		l.powerOn()
		l.change(time.Hour, func() { l.site.IPv4 = second4 })
		expect("hostname=a&myip=5.9.10.12", "hostname=b&myip=5.9.10.12")
		if s := l.callers[0].Status(); s.State != Refused || !strings.HasPrefix(s.Detail, "host 2 of 3: nohost") {
			t.Error(s)
		}
		l.change(time.Hour, func() { l.urls["dns"] = strings.Replace(l.urls["dns"], "gone,", "", 1) })
		expect("hostname=a,b&myip=5.9.10.12", "dns (host 2 of 3) works again.")
		if len(l.stored.Data) != 3 {
			t.Errorf("the records of single hosts remain: %v", l.stored.Data)
		}
	})
}

func TestHostsAreTriedAloneAfterOneRefusalForAll(t *testing.T) {
	for refusal, want := range map[string][]string{
		"KO":      {"domains=a,gone", "domains=a", "domains=gone", "dns (host 2 of 2) fails"},
		"badauth": {"domains=a,gone", "dns fails"},
	} {
		inLab(t, func(l *lab) {
			l.script("https://www.duckdns.org/update?domains=a,gone", func(query string) string {
				return map[bool]string{true: refusal, false: "OK"}[strings.Contains(query, "gone")]
			})(want...)
		})
	}
}

func TestRefusalConcernsOnlyItsFamily(t *testing.T) {
	inLab(t, func(l *lab) {
		expect := l.script("https://dyn.dns.he.net/nic/update?myip={ipv4},{ipv6}", func(query string) string {
			return map[bool]string{true: "badauth", false: "good"}[strings.Contains(query, ":")]
		})
		expect("myip=5.9.10.11", "myip=2620:fe::10", "dns (IPv6) fails")
		l.change(time.Hour, func() { l.site = addresses{IPv4: second4} })
		l.change(time.Hour, func() { l.site.IPv6 = second6 })
		expect("myip=5.9.10.12")
	})
}

func TestMissingAddressIsToldOnce(t *testing.T) {
	inLab(t, func(l *lab) {
		l.site.IPv4 = netip.Addr{}
		expect := l.script("https://a.example/?ip={ipv4}", func(string) string { return "good" })
		expect()
		l.wait(time.Hour)
		expect("dns fails")
		l.powerOff()
		l.powerOn()
		l.wait(time.Hour)
		l.change(time.Hour, func() { l.site.IPv4 = first4 })
		expect("ip=5.9.10.11", "dns works again.")
	})
}

func TestUnclearResponsesAreRepeatedRarely(t *testing.T) {
	inLab(t, func(l *lab) {
		expect := l.script("https://a.example/nic/update?a", func(string) string { return "fine" })
		l.wait(day)
		expect(append(slices.Repeat([]string{"a"}, 13), "dns fails")...)
	})
}
