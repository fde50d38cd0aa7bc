package detect

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestProvidersAreFoundWithoutTheResolver(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		want := []netip.Addr{netip.MustParseAddr("127.0.0.1")}
		works := make(chan bool, 1)
		l := &line{lookUp: func(ctx context.Context, _, _ string) ([]netip.Addr, error) {
			select {
			case <-works:
				return want, nil
			case <-ctx.Done():
				return nil, ctx.Err()
			}
		}}

		var answers []Answer
		for i := range 3 {
			id := Identity{Operator: fmt.Sprint(i), Via: ViaSTUN}
			answers = append(answers, Ask(context.WithValue(t.Context(), lineKey{}, l), &STUN{ID: id, Server: "a.example:1"}, IPv4))
		}
		if why := whyDown(answers); why != "" || !errors.Is(answers[0].Err, errNotSent) {
			t.Errorf("without any address: down %q after %v", why, answers[0].Err)
		}

		time.Sleep(Timeout)
		works <- true
		for _, when := range []string{"with the resolver", "without it"} {
			if got, err := l.resolve(t.Context(), IPv4, "a.example"); err != nil || !slices.Equal(got, want) {
				t.Errorf("%s: %v, %v", when, got, err)
			}
		}
		time.Sleep(Timeout)
	})
}

func TestSettingsOfALine(t *testing.T) {
	for want, c := range map[string]Config{
		`ipv4.bind: "10.0.0.256": must be the name`: {IPv4: FamilyConfig{Bind: "10.0.0.256"}},
		`ipv4.bind: "fd00::1": must be the name`:    {IPv4: FamilyConfig{Bind: "fd00::1"}},
		`ipv4.bind: "0.0.0.0": must be the name`:    {IPv4: FamilyConfig{Bind: "0.0.0.0"}},
		`ipv4.bind: "eth1": must be empty`:          {IPv4: FamilyConfig{Mode: ModeNode, Bind: "eth1"}},
		`ipv6.prefixBits: "65": must be from 48`:    {IPv6: FamilyConfig{Mode: ModeEcho, PrefixBits: 65}},
	} {
		if err := c.Validate(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}

	c := Config{Line: "lte", IPv4: FamilyConfig{Bind: "10.0.0.2"}, IPv6: FamilyConfig{Mode: ModeEcho, Bind: "eth0.7", PrefixBits: 56}}
	plans, err := c.Plans(nil)
	if err != nil || !plans[0].Probe || plans[0].Binding.Source.String() != "10.0.0.2" || plans[1].Binding.Interface != "eth0.7" {
		t.Fatalf("got %+v, %v", plans, err)
	}
	r := Report{Decision: Decision{Status: Verified, Addr: netip.MustParseAddr("2620:fe:0:1234::9")}, Family: IPv6, plan: plans[1]}
	if got := r.WAN().Prefix.String(); got != "2620:fe:0:1200::/56" {
		t.Errorf("the prefix is %s", got)
	}
}
