package page_test

import (
	"context"
	"fmt"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/ipcontroller/wanip"
)

const (
	former, present, next = "8.8.4.4", "9.9.9.10", "9.9.9.11"
	wrongAddr             = "81.2.69.160"
	routerAddr            = "100.64.3.4" // what the carrier gave the router
	fixed6                = "2620:fe::10"
)

// The indexes of the faulty providers. Providers 0 to 2 work.
const (
	lyingProvider      = 3
	throttlingProvider = 4
)

// startSite starts two replicas on a real API server, with several faults: one of five providers reports a wrong address, another one
// throttles requests, and the site is behind carrier-grade NAT.
func startSite(t *testing.T) (leader, follower *stack.IPController, providers *stack.Site) {
	ctx := t.Context()
	s := stack.ForTest(t)
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}

	providers, err := stack.NewSite(s.Dir, stack.SiteConfig{Kinds: []string{"trace", "stun", "dot", "text", "text"}, Router: true},
		netip.MustParseAddr(present))
	must(err)
	t.Cleanup(providers.Close)
	providers.Router.Say(netip.MustParseAddr(routerAddr))
	providers.Lie(netip.MustParseAddr(wrongAddr), lyingProvider)
	providers.Answer(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Retry-After", "1800")
		http.Error(w, "asked too often", http.StatusTooManyRequests)
	}, throttlingProvider)

	program, err := stack.Program(ctx, "ipcontroller")
	must(err)
	api, err := s.APIServer(ctx, stack.APIServerConfig{})
	must(err)
	account, err := api.IPControllerAccount(ctx, "dns")
	must(err)
	must(api.Apply(ctx, previousConfigMap(t, time.Now())))

	start := func(name string) *stack.IPController {
		p, err := s.IPController(ctx, stack.IPControllerConfig{
			Name: name, Program: program, Kubeconfig: account, Namespace: "dns", Site: providers,
			Args: []string{
				"--canary=1s", "--confirm=200ms", "--audit=5s", "--per-operator=100000", "--ipv6-mode=static", "--ipv6-address=" + fixed6,
			},
		})
		must(err)
		return p
	}
	leader = start("ipcontroller-0")
	must(stack.Eventually(ctx, 60*time.Second, func(ctx context.Context) error {
		raw, err := leader.Raw(ctx)
		published := raw.IPv4.IP == present && raw.IPv6.IP == fixed6
		if err == nil && !published {
			err = fmt.Errorf("not published: %+v", raw)
		}
		return err
	}))
	return leader, start("ipcontroller-1"), providers
}

// previousConfigMap returns the ConfigMap that the replicas take over from an earlier leader.
func previousConfigMap(t *testing.T, now time.Time) *corev1.ConfigMap {
	t.Helper()
	at := now.Add(-20 * time.Second)
	since := now.Add(-20 * time.Hour)
	addr := netip.MustParseAddr(former)
	cm, err := wanip.Encode(wanip.State{
		IPv4:      wanip.Finding{Status: wanip.Verified, Addr: addr, DetectedAt: at, VerifiedAt: at, ChangedAt: since},
		WrittenAt: at, Sequence: 40, Leader: wanip.Leader{Holder: "ipcontroller-of-yesterday"},
		History: []wanip.Change{
			{Sequence: 3, At: now.Add(-70 * time.Hour), Family: wanip.IPv4, Addr: netip.MustParseAddr("8.8.4.5")},
			{Sequence: 30, At: since, Family: wanip.IPv4, Addr: addr},
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	cm.TypeMeta = metav1.TypeMeta{APIVersion: "v1", Kind: "ConfigMap"}
	cm.Name = wanip.DefaultName
	cm.Namespace = "dns"
	return cm
}

func TestLeaderAndFollowerShowTheCurrentState(t *testing.T) {
	leader, follower, providers := startSite(t)
	b := startBrowser(t)
	for _, r := range []*stack.IPController{leader, follower} {
		url := r.URL + "/"
		shown := []string{
			present, fixed6, former, "8.8.4.5", wrongAddr, "Verified", "Static", "3 of 5 providers agree",
			"agrees", "differs", "ConfigMap dns/spokedns-wan-ip",
			"op0", "op1", "op2", "op3", "op4", "ipcontroller-0 leads on node-of-ipcontroller-0",
		}
		if r == leader {
			// "paused 2" matches the twenty-odd minutes that remain of the Retry-After.
			shown = append(shown, "this page is from that replica", "paused 2", "429", routerAddr, "RFC 6598")
		} else {
			shown = append(shown, "another replica", "behind another NAT")
		}
		for _, s := range screens() {
			t.Run(fmt.Sprintf("%s at %s", r.Name, s), func(t *testing.T) {
				awaitQuorumOnPage(t, r)
				p := b.open(t, url, s)
				text := p.text()
				for _, want := range shown {
					if !strings.Contains(text, want) {
						t.Errorf("no %q in:\n%s", want, text)
					}
				}
				p.checkLayout(s)
				nodes := p.accessibilityTree()
				if n := countRole(nodes, "table"); n != 2 {
					t.Errorf("%d tables", n)
				}
				p.checkNoProblems(url)
			})
		}
	}

	checkOpenPageShowsNewAddress(t, b, follower, providers)
	checkPageShowsLostQuorum(t, b, leader, providers)
}

func awaitQuorumOnPage(t *testing.T, r *stack.IPController) {
	t.Helper()
	err := stack.Eventually(t.Context(), stack.Patience, func(ctx context.Context) error {
		body, err := r.Get(ctx, "/")
		if err == nil && !strings.Contains(body, "<b>3 of 5</b>") {
			err = fmt.Errorf("no quorum is shown:\n%s", body)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}

// checkOpenPageShowsNewAddress changes the site's address to next. An open page must show it without a manual reload.
func checkOpenPageShowsNewAddress(t *testing.T, b browser, follower *stack.IPController, providers *stack.Site) {
	p := b.open(t, follower.URL+"/", desktop())
	if strings.Contains(p.text(), next) {
		t.Fatalf("%s is there already", next)
	}
	providers.Set(netip.MustParseAddr(next))
	err := stack.Eventually(t.Context(), time.Minute, func(context.Context) error {
		text, err := chromedp.Run(p.ctx, chromedp.Evaluate[string]("document.body.innerText")) // fails while a page replaces another
		if err == nil && !strings.Contains(text, next) {
			err = fmt.Errorf("the open page still shows:\n%s", text)
		}
		return err
	})
	if err != nil {
		t.Error(err)
	}
	p.checkNoProblems(follower.URL + "/")
}

// checkPageShowsLostQuorum makes the providers disagree, and then fail. The page must show why the address next is kept.
func checkPageShowsLostQuorum(t *testing.T, b browser, leader *stack.IPController, providers *stack.Site) {
	p := b.open(t, leader.URL+"/", desktop())
	providers.Lie(netip.MustParseAddr(wrongAddr), 2, lyingProvider) // two votes against two
	p.reloadUntil("Ambiguous", "Two addresses have votes. The previous one is kept.", next, "Held · "+next)
	providers.Down(0, 1, 2, lyingProvider) // all that have reported an address
	p.reloadUntil("Holding", "No quorum: the last confirmed address is used.", next, "no address", "Held · "+next)
	p.checkNoProblems(leader.URL + "/")
}

func TestPageReportsAnUnreachableAPIServer(t *testing.T) {
	s := stack.ForTest(t)
	program, err := stack.Program(t.Context(), "ipcontroller")
	if err != nil {
		t.Fatal(err)
	}
	port, err := stack.FreePort()
	if err != nil {
		t.Fatal(err)
	}
	kubeconfig := filepath.Join(s.Dir, "nowhere.yaml")
	content := fmt.Appendf(nil, `apiVersion: v1
kind: Config
current-context: x
contexts:
  - name: x
    context: {cluster: x}
clusters:
  - name: x
    cluster: {server: "http://127.0.0.1:%d"}
`, port)
	if err := os.WriteFile(kubeconfig, content, 0o600); err != nil {
		t.Fatal(err)
	}
	r, err := s.IPController(t.Context(), stack.IPControllerConfig{Program: program, Kubeconfig: kubeconfig, Namespace: "dns", Unready: true,
		Args: []string{"--ipv4-mode=static", "--ipv4-address=" + present}})
	if err != nil {
		t.Fatal(err)
	}

	b := startBrowser(t)
	for _, screen := range screens() {
		p := b.open(t, r.URL+"/", screen)
		p.reloadUntil("Unknown", "not known", "no leader", "ConfigMap dns/spokedns-wan-ip cannot be followed", "connection refused")
		p.checkLayout(screen)
		p.checkNoProblems(r.URL + "/")
	}
}

// reloadUntil loads the page again until it has all these words, the title included.
func (p *tab) reloadUntil(words ...string) {
	p.t.Helper()
	err := stack.Eventually(p.ctx, time.Minute, func(context.Context) error {
		p.do(chromedp.Reload())
		text := get[string](p, "document.title + document.body.innerText")
		for _, w := range words {
			if !strings.Contains(text, w) {
				return fmt.Errorf("no %q in:\n%s", w, text)
			}
		}
		return nil
	})
	if err != nil {
		p.t.Error(err)
	}
}
