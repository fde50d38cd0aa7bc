package ipcontroller_test

import (
	"fmt"
	"net/http/httptest"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/e2e/stack/alerttest"
	"github.com/spokedns/spokedns/ipcontroller/wanip"
)

// newURLHarness returns a site with the documented permissions for update URLs, and the services.
func newURLHarness(t *testing.T) (*harness, *services) {
	role, err := stack.DocumentedRole("kubernetes.md", "spokedns-update-urls")
	if err != nil {
		t.Fatal(err)
	}
	role.Rules[0].ResourceNames = append(role.Rules[0].ResourceNames, "no-ip")
	h := newHarness(t, stack.SiteConfig{}, role.Rules...)
	return h, h.newServices()
}

// documentedSecret returns the data of a Secret that docs/wan-ip.md creates, for the account at the mock.
func (h *harness) documentedSecret(s *services, name string) map[string]string {
	h.Helper()
	page, err := os.ReadFile(filepath.Join(stack.Root(), "docs", "wan-ip.md"))
	h.must(err)
	command := regexp.MustCompile(`(?m)^kubectl .* generic ` + name + ` (.*\\\n)*.*`).FindString(string(page))
	command = regexp.MustCompile(`https://[^/]+`).ReplaceAllString(command, s.URL)
	account := strings.NewReplacer(
		"NAME", serviceName, "TOKEN", serviceToken, "USER", serviceUser, "PASSWORD", servicePassword, "TOPIC", serviceTopic,
	)
	data := map[string]string{"ca.crt": string(s.ca())}
	for _, literal := range regexp.MustCompile(`--from-literal=(\w+)='(.*?)'`).FindAllStringSubmatch(command, -1) {
		data[literal[1]] = account.Replace(literal[2])
	}
	return data
}

// putSecret creates or changes a Secret.
func (h *harness) putSecret(name string, data map[string]string) {
	h.Helper()
	secrets, secret := h.client.CoreV1().Secrets(h.ns), &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Name: name}, StringData: data}
	_, err := secrets.Create(h.ctx, secret, metav1.CreateOptions{})
	if apierrors.IsAlreadyExists(err) {
		_, err = secrets.Update(h.ctx, secret, metav1.UpdateOptions{})
	}
	h.must(err)
}

// awaitPage waits until the page of a replica has a text this often.
func (h *harness) awaitPage(p *stack.IPController, text string, times int) {
	h.Helper()
	h.until("the page of "+p.Name, func() error {
		page, err := p.Get(h.ctx, "/")
		if n := strings.Count(page, text); err == nil && n != times {
			err = fmt.Errorf("has %q %d times, want %d", text, n, times)
		}
		return err
	})
}

// checkSent compares the addresses in the calls of a service.
func (h *harness) checkSent(s *services, path string, want ...netip.Addr) {
	h.Helper()
	var got []netip.Addr
	for _, c := range s.received(path) {
		got = append(got, addr(c.Query.Get("ip")+c.Query.Get("myip")+strings.TrimPrefix(c.Body, "Now at ")))
	}
	if !slices.Equal(got, want) {
		h.Errorf("%s was called for %v, want %v", path, got, want)
	}
}

// checkNoCredentials searches everything that a replica shows or stores.
func (h *harness) checkNoCredentials(p *stack.IPController) {
	h.Helper()
	events, err := h.client.EventsV1().Events(h.ns).List(h.ctx, metav1.ListOptions{})
	h.must(err)
	configMaps, err := h.client.CoreV1().ConfigMaps(h.ns).List(h.ctx, metav1.ListOptions{})
	h.must(err)
	texts := map[string]string{"the log": p.LogTail(1 << 20), "an Event": events.String(), "a ConfigMap": configMaps.String()}
	for _, path := range []string{"/", "/raw", "/metrics"} {
		texts[path], err = p.Get(h.ctx, path)
		h.must(err)
	}
	for place, text := range texts {
		for _, credential := range []string{serviceToken, serviceUser, servicePassword, serviceTopic} {
			if strings.Contains(text, credential) {
				h.Errorf("%s has %s", place, credential)
			}
		}
	}
}

func TestURLsAreCalledOnceAcrossRestartsAndLeaders(t *testing.T) {
	t.Parallel()
	h, s := newURLHarness(t)
	for _, name := range []string{"duckdns", "no-ip", "ntfy"} {
		h.putSecret(name, h.documentedSecret(s, name))
	}
	two := []string{"--update-urls=duckdns", "--update-urls=no-ip"}
	three := append(slices.Clone(two), "--update-urls=ntfy=Now at {ipv4}")
	a := h.startReplica("a", two...)
	h.awaitPage(a, "called for "+first.String(), 2)
	h.awaitEvent(corev1.EventTypeNormal, "UpdateURLCalled")

	a.Stop()
	b := h.startReplica("b", three...)
	h.awaitPage(b, "called for "+first.String(), 3)

	c := h.startReplica("c", three...)
	b.Kill()
	h.site.Set(second)
	h.awaitPage(c, "called for "+second.String(), 3)
	h.awaitMetric(c, is(3), "spokedns_wan_ip_url_calls_total")

	for _, path := range []string{duckDNS, noIP, ntfy} {
		h.checkSent(s, path, first, second)
	}
	h.checkNoCredentials(c)
}

// While a service does not respond, the leader stops, and the address changes.
func TestSlowServiceDelaysNeitherTheAddressNorTheNextLeader(t *testing.T) {
	t.Parallel()
	h, s := newURLHarness(t)
	h.putSecret("duckdns", h.documentedSecret(s, "duckdns"))
	a := h.startReplica("a", "--update-urls=duckdns")
	h.awaitPage(a, "called for "+first.String(), 1)
	b := h.startReplica("b", "--update-urls=duckdns")

	resume := s.stall()
	defer resume()
	h.site.Set(second)
	h.until("the second call", func() error {
		if len(s.received(duckDNS)) < 2 {
			return errorText("has not arrived")
		}
		return nil
	})
	h.must(a.Signal(syscall.SIGTERM))
	h.awaitWriter("b")
	h.site.Set(third)
	h.awaitPublished(third)

	resume()
	h.awaitPage(b, "called for "+third.String(), 1)
	h.checkSent(s, duckDNS, first, second, third)
}

func TestMissingAndRefusedURLIsReportedUntilItsSecretIsRight(t *testing.T) {
	t.Parallel()
	h, s := newURLHarness(t)
	a := h.startReplica("a", "--update-urls=duckdns")
	h.awaitPublished(first)
	if note := h.awaitEvent(corev1.EventTypeWarning, "UpdateURLFailed"); !strings.Contains(note, "duckdns: the Secret does not exist") {
		t.Error(note)
	}

	secret := h.documentedSecret(s, "duckdns")
	right := secret["url"]
	secret["url"] = strings.Replace(right, "domains="+serviceName, "domains=other", 1)
	h.putSecret("duckdns", secret)
	h.awaitPage(a, "KO (the token or the domain is wrong)", 1)
	alerttest.Watch(t, "ipcontroller", "SpokednsWANUpdateURLFails", a.URL).Fires()
	h.until("the warning for the webhook", func() error {
		if warnings := h.state().Warnings; !strings.Contains(warnings, "Secret duckdns fails") || !strings.Contains(warnings, "KO") {
			return errorText("is " + warnings)
		}
		return nil
	})
	h.site.Set(second)
	h.awaitPublished(second)

	secret["url"] = "\uFEFF" + right + "\r\n"
	h.putSecret("duckdns", secret)
	h.awaitPage(a, "called for "+second.String(), 1)
	alerttest.Watch(t, "ipcontroller", "SpokednsWANUpdateURLFails", a.URL).Silent()
	if warnings := h.state().Warnings; warnings != "" {
		t.Errorf("the webhook still reads %q", warnings)
	}
	h.checkSent(s, duckDNS, first, second)
	h.checkOnlyPublished(wanip.IPv4, first, second)
	h.checkNoCredentials(a)
}

func TestRefusalIsPostedOnceAndAnOldCallIsRefreshed(t *testing.T) {
	t.Parallel()
	h, s := newURLHarness(t)
	h.putSecret("ntfy", h.documentedSecret(s, "ntfy"))
	secret := h.documentedSecret(s, "no-ip")
	secret["password"] = "typo"
	h.putSecret("no-ip", secret)
	args := []string{"--update-urls=no-ip", "--update-url-refresh=no-ip=1h", "--update-urls=ntfy=Now at {ipv4}"}
	awaitCalls := func(path string, n int) {
		h.until("the calls of "+path, func() error {
			if got := len(s.received(path)); got != n {
				return fmt.Errorf("are %d, want %d", got, n)
			}
			return nil
		})
	}
	a := h.startReplica("a", args...)
	awaitCalls(ntfy, 2)
	h.putSecret("no-ip", h.documentedSecret(s, "no-ip"))
	awaitCalls(ntfy, 3)
	h.checkNoCredentials(a)
	a.Stop()

	configMaps := h.client.CoreV1().ConfigMaps(h.ns)
	stored, err := configMaps.Get(h.ctx, wanip.DefaultName+"-urls", metav1.GetOptions{})
	h.must(err)
	for key, record := range stored.Data {
		stored.Data[key] = regexp.MustCompile(`"at":"\d+`).ReplaceAllString(record, `"at":"2020`)
	}
	_, err = configMaps.Update(h.ctx, stored, metav1.UpdateOptions{})
	h.must(err)
	b := h.startReplica("b", args...)
	awaitCalls(noIP, 3)
	h.awaitPage(b, "called for "+first.String(), 2)

	got := s.received(ntfy)
	if len(got) != 3 || !strings.Contains(got[1].Body, "no-ip fails: badauth") || !strings.Contains(got[2].Body, "works again") {
		t.Errorf("%+v", got)
	}
}

func TestURLWithBothFamiliesIsCalledThroughAProxy(t *testing.T) {
	t.Parallel()
	h, s := newURLHarness(t)
	proxy := httptest.NewServer(s)
	defer proxy.Close()
	url := strings.Replace(h.documentedSecret(s, "duckdns")["url"], s.URL, "http://duckdns.invalid", 1)
	h.putSecret("duckdns", map[string]string{"url": url + "&ipv6={ipv6}"})
	a := h.start(stack.IPControllerConfig{
		Name: "a", Args: append(fastArgs(), "--update-urls=duckdns", "--ipv6-mode=static", "--ipv6-address=2620:fe::10"),
		Env: []string{"HTTP_PROXY=" + proxy.URL, "NO_PROXY=", "no_proxy="},
	})
	h.awaitPage(a, "called for "+first.String()+" and 2620:fe::10", 1)
	if calls := s.received(duckDNS); len(calls) != 1 || calls[0].Query.Get("ipv6") != "2620:fe::10" {
		t.Errorf("%+v", calls)
	}
}

func TestRequestsAreThoseOfDDClient(t *testing.T) {
	t.Parallel()
	h, s := newURLHarness(t)
	h.putSecret("duckdns", h.documentedSecret(s, "duckdns"))
	h.putSecret("no-ip", h.documentedSecret(s, "no-ip"))
	h.awaitPage(h.startReplica("a", "--update-urls=duckdns", "--update-urls=no-ip"), "called for "+first.String(), 2)

	for _, c := range []struct{ protocol, path, password, host string }{
		{"duckdns", duckDNS, serviceToken, serviceName},
		{"noip", noIP, servicePassword, serviceName + ".ddns.net"},
		{"dyndns2", noIP, servicePassword, serviceName + ".ddns.net"},
	} {
		dir := t.TempDir()
		ca, config := filepath.Join(dir, "ca.crt"), filepath.Join(dir, "ddclient.conf")
		h.must(os.WriteFile(ca, s.ca(), 0o600))
		settings := fmt.Sprintf("ssl=yes\nssl_ca_file=%s\nuse=ip\nip=%s\nprotocol=%s\nserver=%s\nlogin=%s\npassword='%s'\n%s\n",
			ca, first, c.protocol, s.Listener.Addr(), serviceUser, c.password, c.host)
		h.must(os.WriteFile(config, []byte(settings), 0o600))
		before := len(s.received(c.path))
		out, err := exec.CommandContext(h.ctx, "ddclient", "-daemon=0", "-file", config, "-cache", filepath.Join(dir, "cache")).CombinedOutput()
		calls := s.received(c.path)
		if err != nil || len(calls) != before+1 || strings.Contains(string(out), "FAILED") {
			t.Fatalf("%s: %d calls, %v\n%s", c.protocol, len(calls)-before, err, out)
		}

		ours, theirs := calls[0], calls[before]
		theirs.Query.Del("system") // No-IP does not document it
		if diff := cmp.Diff(theirs, ours, cmpopts.IgnoreFields(call{}, "UserAgent")); diff != "" {
			t.Errorf("%s: ddclient -, ipcontroller +:\n%s", c.protocol, diff)
		}
		if !regexp.MustCompile(`^spokedns ipcontroller/\S+ \S+$`).MatchString(ours.UserAgent) {
			t.Errorf("%q lacks the maker, program, version or contact that No-IP demands", ours.UserAgent)
		}
	}
}
