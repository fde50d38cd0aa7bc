package journey_test

import (
	"context"
	"fmt"
	"net/netip"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/spokedns/spokedns/e2e/stack"
)

// recordAnswers queries a host until the test ends, and records each change of the answer. soFar queries once more and returns all answers.
func (v server) recordAnswers(host string) (soFar func() []string) {
	ctx, stop := context.WithCancel(v.ctx)
	v.Cleanup(stop)
	var history []string // only the goroutine below accesses it
	queryAndRecord := func() {
		got, err := stack.Query(ctx, v.addr, v.name(host), "A")
		answer := strings.Join(got, " ")
		if err != nil {
			answer = err.Error()
		}
		hasChanged := len(history) == 0 || history[len(history)-1] != answer
		if ctx.Err() == nil && hasChanged {
			history = append(history, answer)
		}
	}

	request := make(chan struct{})
	reply := make(chan []string)
	go func() {
		queryAndRecord()
		for {
			select {
			case <-ctx.Done():
				return
			case <-time.After(10 * time.Millisecond):
				queryAndRecord()
			case <-request:
				queryAndRecord()
				reply <- slices.Clone(history)
			}
		}
	}()
	return func() []string {
		request <- struct{}{}
		return <-reply
	}
}

// startWithIPController starts address providers, the ipcontroller, the webhook and external-dns. If programs and clocks are nil, it uses
// the normal binaries and the real time.
func (s *site) startWithIPController(
	c stack.SiteConfig, at string, programs map[string]string, clocks map[string]stack.Clock, args ...string,
) (*stack.Site, *stack.IPController) {
	s.Helper()
	internet, err := stack.NewSite(s.own.Dir, c, netip.MustParseAddr(at))
	s.must(err)
	s.Cleanup(internet.Close)

	account, err := s.shared.api.IPControllerAccount(s.ctx, s.ns)
	s.must(err)
	program := programs["ipcontroller"]
	if program == "" {
		program, err = stack.Program(s.ctx, "ipcontroller")
		s.must(err)
	}
	controller, err := s.own.IPController(s.ctx, stack.IPControllerConfig{
		Program: program, Kubeconfig: account, Namespace: s.ns, Site: internet, Env: []string{clocks["ipcontroller"].Env()}, Args: args,
	})
	s.must(err)

	s.startAtWAN(atWAN{backend: s.bind(), program: programs["webhook"], env: []string{clocks["webhook"].Env()}}, stack.ExternalDNSConfig{})
	s.apply(shopIngress())
	return internet, controller
}

// The Internet connection is down for a while, and then returns with a new address.
func TestAddressIsKeptWhileTheRouterHasNone(t *testing.T) {
	t.Parallel()
	s := newFaultySite(t)
	dns := bind(s)
	const before, after = "8.8.4.4", "9.9.9.10"
	internet, controller := s.startWithIPController(stack.SiteConfig{Router: true}, before, nil, nil)
	dns.answers("shop", "A", before)
	answersSoFar := dns.recordAnswers("shop")

	internet.Router.Say(netip.IPv4Unspecified())
	internet.Down()
	s.must(stack.Eventually(s.ctx, 5*time.Minute, func(ctx context.Context) error {
		metrics, err := controller.Metrics(ctx)
		if failed := metrics.Sum("spokedns_wan_ip_rounds_total", "status=Holding"); err == nil && failed < 3 {
			err = fmt.Errorf("%g rounds of detection have found no address, want 3", failed)
		}
		return err
	}))

	internet.Heal()
	internet.Set(netip.MustParseAddr(after))
	changed := time.Now()
	dns.answers("shop", "A", after)
	t.Logf("DNS has the new address %.1f s after the router", time.Since(changed).Seconds())
	if got := answersSoFar(); !slices.Equal(got, []string{before, after}) {
		t.Errorf("the name was answered with %q", got)
	}
}

// The clocks jump and are corrected while the site's address changes. A previous address must never be published again.
func TestDNSFollowsTheAddressDespiteWrongClocks(t *testing.T) {
	t.Parallel()
	s := newFaultySite(t)
	clocks := map[string]stack.Clock{}
	programs := map[string]string{}
	for _, name := range []string{"ipcontroller", "webhook"} {
		var err error
		clocks[name], err = stack.NewClock(filepath.Join(s.own.Dir, "clock-"+name))
		s.must(err)
		programs[name], err = stack.ProgramWithClock(s.ctx, name)
		s.must(err)
	}
	setClock := func(name string, ahead time.Duration) {
		t.Helper()
		s.must(clocks[name].Set(ahead))
	}

	addresses := []string{"8.8.4.4", "9.9.9.10", "5.9.10.11", "81.2.69.142", "81.2.69.160", "89.160.20.112"}
	internet, controller := s.startWithIPController(stack.SiteConfig{}, addresses[0], programs,
		clocks, "--canary=500ms", "--confirm=200ms", "--per-operator=1000000")
	dns := bind(s)
	dns.answers("shop", "A", addresses[0])
	answersSoFar := dns.recordAnswers("shop")
	moveTo := func(address string) {
		t.Helper()
		answersSoFar() // forces a query, so that the current address is recorded even on a busy machine
		internet.Set(netip.MustParseAddr(address))
	}
	awaitClockWrongGauge := func(want float64) {
		t.Helper()
		s.must(stack.Eventually(s.ctx, waitTimeout, func(context.Context) error {
			if got := s.metric("spokedns_wan_ip_clock_wrong"); got != want {
				return fmt.Errorf("spokedns_wan_ip_clock_wrong is %g, want %g", got, want)
			}
			return nil
		}))
	}

	moveTo(addresses[1])
	dns.answers("shop", "A", addresses[1])

	// Both clocks jump ahead, the address changes, and the clocks are set right.
	setClock("ipcontroller", time.Hour)
	setClock("webhook", time.Hour)
	moveTo(addresses[2])
	s.must(stack.Eventually(s.ctx, waitTimeout, func(ctx context.Context) error {
		raw, err := controller.Raw(ctx)
		if err == nil && raw.IPv4.IP != addresses[2] {
			err = fmt.Errorf("the ipcontroller has %s", raw.IPv4.IP)
		}
		return err
	}))
	time.Sleep(3 * time.Second)
	setClock("ipcontroller", 0)
	setClock("webhook", 0)
	dns.answers("shop", "A", addresses[2])
	time.Sleep(30 * time.Second) // time in which a cached previous address could reappear
	dns.answersNow("shop", "A", addresses[2])

	// Only the clock of the ipcontroller is ahead, which the webhook reports.
	setClock("ipcontroller", time.Hour)
	moveTo(addresses[3])
	dns.answers("shop", "A", addresses[3])
	awaitClockWrongGauge(1)
	s.logged(s.webhook.Part, "level=WARN", "clock")
	setClock("ipcontroller", 0)
	awaitClockWrongGauge(0)

	// Only the clock of the ipcontroller is behind.
	setClock("ipcontroller", -time.Hour)
	moveTo(addresses[4])
	dns.answers("shop", "A", addresses[4])
	setClock("ipcontroller", 0)
	awaitClockWrongGauge(0)

	moveTo(addresses[5])
	dns.answers("shop", "A", addresses[5])
	if got := answersSoFar(); !slices.Equal(got, addresses) {
		t.Errorf("the name was answered with %q, want %q", got, addresses)
	}
}
