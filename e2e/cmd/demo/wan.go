package main

import (
	"context"
	_ "embed"
	"errors"
	"fmt"
	"net/netip"
	"strings"
	"time"

	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/ipcontroller/wanip"
)

//go:embed wan-samples.yaml
var wanSamples string

// The site's public addresses, and the one that lying address providers return.
const (
	firstWAN  = "81.2.69.142"
	secondWAN = "81.2.69.160"
	falseWAN  = "89.160.20.112"
)

const (
	wanNamespace = "default"
	// The default interval of external-dns. Faster changes are made by the webhook.
	wanInterval = time.Minute
)

// wanConfig publishes the site's address in both views. The internal class is only in the internal view, with its own address.
const wanConfig = `views:
  - name: public
    zones: [example.org]
    ttl: 1m
    backend:
      %[1]s
    addresses: public
    rules:
      - {match: {ingressClasses: [public]}, action: rewrite, target: site}
      - {match: {gateways: [network/external]}, action: rewrite, target: site}
      - {match: {kinds: [service, crd], labels: {dns: public}}, action: rewrite, target: site}
      - {action: drop}
  - name: internal
    zones: [example.org]
    ttl: 1m
    backend:
      %[2]s
    rules:
      - match: {ingressClasses: [internal]}
        action: keep
      - action: rewrite
        target: site
targets:
  site: {wanIP: {namespace: ` + wanNamespace + `}}
externalDNS: {txtOwnerID: demo, txtPrefix: "_owner-%%{record_type}.", txtWildcardReplacement: any}
`

// wanSite is a site whose address changes: its cluster, its DNS, and the ipcontroller that detects the address.
type wanSite struct {
	*spoke
	internet   *stack.Site
	controller *stack.IPController
}

// changingSite is the scene of a site whose address changes.
func changingSite(dir string) (string, scene) {
	return "a site's address changes, and DNS follows at once", &wanSite{spoke: newSpoke(dir)}
}

func (w *wanSite) Close() {
	w.spoke.Close()
	if w.internet != nil {
		w.internet.Close()
	}
}

func (w *wanSite) start(ctx context.Context, out *screen) error {
	err := out.steps(ctx, []step{
		{"build the webhook and the ipcontroller from this checkout", w.build},
		{"kube-apiserver with RBAC: the site's cluster", w.startCluster},
		{"BIND: the public DNS of example.org", w.startPublic},
		{"etcd and CoreDNS: the internal DNS of example.org", w.startInternal},
		{"five address providers: HTTPS, DNS over TLS, STUN", w.startInternet},
		{"spokedns ipcontroller: queries one every 5 s, writes a ConfigMap", w.startController},
		{"spokedns webhook: may read only that ConfigMap", w.startWebhook},
		{"2 Ingresses and a DNSEndpoint for the zone itself", w.deploy},
		{"external-dns v0.24, which synchronizes once a minute", w.externalDNS(stack.ExternalDNSConfig{
			Sources: []string{"ingress", "crd"}, Interval: wanInterval,
			ExtraArgs: []string{"--crd-source-apiversion=externaldns.k8s.io/v1alpha1", "--crd-source-kind=DNSEndpoint"},
		})},
	})
	if err == nil {
		w.watch(ctx, w.controller.Part)
	}
	return err
}

func (w *wanSite) startCluster(ctx context.Context) error {
	crd, err := stack.DNSEndpointCRD()
	if err != nil {
		return err
	}
	w.api, err = w.APIServer(ctx, stack.APIServerConfig{CRDs: []string{crd}})
	return err
}

func (w *wanSite) startInternet(context.Context) (err error) {
	w.internet, err = stack.NewSite(w.Dir, stack.SiteConfig{}, netip.MustParseAddr(firstWAN))
	return err
}

func (w *wanSite) startController(ctx context.Context) error {
	program, err := stack.Program(ctx, "ipcontroller")
	if err != nil {
		return err
	}
	account, err := w.api.IPControllerAccount(ctx, wanNamespace)
	if err != nil {
		return err
	}
	w.controller, err = w.IPController(ctx, stack.IPControllerConfig{
		Program: program, Kubeconfig: account, Namespace: wanNamespace, Site: w.internet,
		Args: []string{"--canary=5s", "--per-operator=1000"}, // the default of 30 s is too slow for a demo
	})
	if err != nil {
		return err
	}
	_, err = w.awaitQuorum(ctx, firstWAN)
	return err
}

func (w *wanSite) startWebhook(ctx context.Context) (err error) {
	w.webhook, err = w.Webhook(ctx, stack.WebhookConfig{
		Cluster: w.api, ConfigYAML: fmt.Sprintf(wanConfig, w.public.backend, w.internal.backend),
		Permissions: []rbacv1.PolicyRule{stack.ReadWANAddress()},
	})
	return err
}

func (w *wanSite) deploy(ctx context.Context) error {
	if err := w.api.ApplyYAML(ctx, wanSamples); err != nil {
		return err
	}
	cloud{w.api.Dynamic}.fillAll(ctx)
	return nil
}

// wanQuery is a host to query at one server, with its expected answer.
type wanQuery struct {
	host       string
	serverName string
	server     *dnsService
	site       bool   // the answer is the site's address
	fixed      string // the answer if site is false; empty for none
}

func (w *wanSite) queries() []wanQuery {
	return []wanQuery{
		{host: "shop.example.org", serverName: "BIND", server: &w.public, site: true},
		{host: "shop.example.org", serverName: "CoreDNS", server: &w.internal, site: true},
		{host: "example.org", serverName: "BIND", server: &w.public, site: true},
		{host: "example.org", serverName: "CoreDNS", server: &w.internal, site: true},
		{host: "admin.example.org", serverName: "BIND", server: &w.public, fixed: ""},
		{host: "admin.example.org", serverName: "CoreDNS", server: &w.internal, fixed: internalAddress},
	}
}

// want returns the expected answer while the site has the address.
func (q wanQuery) want(addr string) string {
	if q.site {
		return addr
	}
	return q.fixed
}

// query returns the current answer.
func (q wanQuery) query(ctx context.Context) (string, error) {
	got, err := stack.Query(ctx, q.server.addr, q.host, "A")
	return strings.Join(got, " "), err
}

// play shows the answers while address providers lie, and after the address changes.
func (w *wanSite) play(ctx context.Context, out *screen) (bool, error) {
	queries := w.queries()
	err := out.step("wait until all answers are correct", func() error { return awaitFirstAddress(ctx, queries) })
	if err != nil {
		return false, w.withLogs(err)
	}
	before, err := answersOf(ctx, queries)
	if err != nil {
		return false, err
	}

	if err := out.step("two providers report a wrong address: DNS does not change", func() error { return w.lie(ctx, queries) }); err != nil {
		return false, w.withLogs(err)
	}

	observed := change{before: before}
	err = out.step("the site gets another address", func() error { return w.changeAddress(ctx, queries, &observed) })
	if err != nil && !errors.Is(err, errWrongAnswer) { // wrong answers are shown, not hidden
		return false, w.withLogs(err)
	}
	if observed.now, err = answersOf(ctx, queries); err != nil {
		return false, err
	}
	return observed.show(out, queries), nil
}

// change is what was observed while the site's address changed.
type change struct {
	before, now  map[wanQuery]string
	untilQuorum  time.Duration              // from the change to the quorum
	untilCorrect map[wanQuery]time.Duration // from the quorum to the right answer
	syncs        float64                    // synchronizations of external-dns meanwhile
}

// changeAddress changes the site's address, and stores in c how long it took to reach a quorum and each answer.
func (w *wanSite) changeAddress(ctx context.Context, queries []wanQuery, c *change) error {
	syncsBefore, err := w.dns.Loops(ctx)
	if err != nil {
		return err
	}

	began := time.Now()
	w.internet.Set(netip.MustParseAddr(secondWAN))
	correctSince, waitErr := awaitSecondAddress(ctx, queries) // after a timeout, the other measurements are still shown

	quorumAt, err := w.awaitQuorum(ctx, secondWAN)
	if err != nil {
		return err
	}
	syncsAfter, err := w.dns.Loops(ctx)
	if err != nil {
		return err
	}
	c.untilQuorum = quorumAt.Sub(began)
	c.untilCorrect = map[wanQuery]time.Duration{}
	c.syncs = syncsAfter.Begun - syncsBefore.Begun
	for q, t := range correctSince {
		c.untilCorrect[q] = t.Sub(quorumAt)
	}
	return waitErr
}

// awaitSecondAddress waits until every answer is correct for the site's second address. It returns when each became correct.
func awaitSecondAddress(ctx context.Context, queries []wanQuery) (map[wanQuery]time.Time, error) {
	correctSince := map[wanQuery]time.Time{}
	err := stack.Eventually(ctx, 2*wanInterval, func(ctx context.Context) error {
		for _, q := range queries {
			if _, done := correctSince[q]; done {
				continue
			}
			if got, err := q.query(ctx); err == nil && got == q.want(secondWAN) {
				correctSince[q] = time.Now()
			}
		}
		if len(correctSince) < len(queries) {
			return errWrongAnswer
		}
		return nil
	})
	return correctSince, err
}

// awaitFirstAddress waits until every answer is correct for the site's first address.
func awaitFirstAddress(ctx context.Context, queries []wanQuery) error {
	return stack.Eventually(ctx, 90*time.Second, func(ctx context.Context) error {
		got, err := answersOf(ctx, queries)
		if err != nil {
			return err
		}
		for _, q := range queries {
			if got[q] != q.want(firstWAN) {
				return fmt.Errorf("%s at %s is %q, want %q", q.host, q.serverName, got[q], q.want(firstWAN))
			}
		}
		return nil
	})
}

func answersOf(ctx context.Context, queries []wanQuery) (map[wanQuery]string, error) {
	got := map[wanQuery]string{}
	for _, q := range queries {
		answer, err := q.query(ctx)
		if err != nil {
			return nil, err
		}
		got[q] = answer
	}
	return got, nil
}

// lie makes two address providers return a false address until every provider has been queried again. It then checks that DNS still has
// the first address.
func (w *wanSite) lie(ctx context.Context, queries []wanQuery) error {
	queryCountsBefore := w.internet.Asked()
	liars := []int{1, 3} // indexes of providers
	w.internet.Lie(netip.MustParseAddr(falseWAN), liars...)
	defer w.internet.Heal(liars...)
	err := stack.Eventually(ctx, 3*time.Minute, func(context.Context) error {
		for provider, count := range w.internet.Asked() {
			if count == queryCountsBefore[provider] {
				return fmt.Errorf("provider %s was not queried again", w.internet.Operator(provider))
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	return awaitFirstAddress(ctx, queries)
}

// awaitQuorum waits until the ConfigMap has the address, and returns the time of the change.
func (w *wanSite) awaitQuorum(ctx context.Context, addr string) (at time.Time, err error) {
	err = stack.Eventually(ctx, 2*time.Minute, func(ctx context.Context) error {
		cm, err := w.api.Clientset.CoreV1().ConfigMaps(wanNamespace).Get(ctx, wanip.DefaultName, metav1.GetOptions{})
		if err != nil {
			return err
		}
		if cm.Data["ipv4"] != addr {
			return fmt.Errorf("the ConfigMap has %q", cm.Data["ipv4"])
		}
		at, err = time.Parse(time.RFC3339, cm.Data["ipv4_changed_at"])
		return err
	})
	return at, err
}

// withLogs adds the last log lines of the programs to an error.
func (w *wanSite) withLogs(err error) error {
	return fmt.Errorf("%w\n%s\n%s\n%s", err, w.controller.LogTail(10), w.webhook.LogTail(10), w.dns.LogTail(10))
}

// show prints the answers and reports whether all are correct.
func (c *change) show(out *screen, queries []wanQuery) bool {
	var cells [][]cell
	var slowest time.Duration
	answers := grader{out: out}
	for _, q := range queries {
		when := "as before"
		if q.site {
			when = fmt.Sprintf("%.2f s", c.untilCorrect[q].Seconds())
			slowest = max(slowest, c.untilCorrect[q])
		}
		cells = append(cells, []cell{
			{text: q.host}, {text: q.serverName},
			answers.grade(strings.Fields(c.before[q]), q.want(firstWAN)),
			answers.grade(strings.Fields(c.now[q]), q.want(secondWAN)),
			{text: when, paint: out.dim},
		})
	}
	out.table([]string{"HOST", "SERVER", "BEFORE", "NOW", "AFTER THE QUORUM"}, cells)

	summary := fmt.Sprintf("All answers are correct: a quorum after %.0f s, in DNS %.2f s later.", c.untilQuorum.Seconds(), slowest.Seconds())
	if !out.verdict(answers.allCorrect(), summary) {
		return false
	}
	intervals := fmt.Sprintf("One provider is queried every 5 s here, every 30 s by default. "+
		"external-dns synchronizes every %s, and did so %g times during the change.", wanInterval, c.syncs)
	out.printf("  %s\n\n", out.dim(intervals))
	return true
}

// printNextSteps prints commands to try.
func (w *wanSite) printNextSteps(out *screen) {
	out.printf("  Everything runs until Ctrl-C. The sources and the last day's changes:\n\n    %s\n\n", out.bold(w.controller.URL))
	out.printf("    %s\n", out.bold(fmt.Sprintf("kubectl --kubeconfig=%s get configmap %s -o yaml", w.api.Kubeconfig, wanip.DefaultName)))
	out.printf("    %s\n\n", out.bold(fmt.Sprintf("dig @127.0.0.1 -p %s +short shop.example.org", w.public.port())))
	out.printf("  %s\n", out.dim(fmt.Sprintf("Metrics of the webhook: %s/metrics. Logs and settings: %s", w.webhook.Status, w.Dir)))
}
