package ipcontroller_test

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/ipcontroller/wanip"
)

// Some of five providers report the same wrong address.
// Up to three cannot get it published. Four can, which is an inherent limit of voting.
func TestWrongAddressNeedsFourOfFiveProviders(t *testing.T) {
	t.Parallel()
	for liars := range 6 {
		t.Run(fmt.Sprint(liars), func(t *testing.T) {
			t.Parallel()
			h := newHarness(t, stack.SiteConfig{})
			a := h.startReplica("a")
			h.awaitPublished(first)
			if liars > 0 { // without a list of providers, Lie would affect all of them
				providers := []int{0, 1, 2, 3, 4}
				h.site.Lie(wrongAddr, providers[:liars]...)
			}
			switch liars {
			case 0, 1: // the majority still detects a change
				if liars == 1 {
					h.awaitFirstProviderDisagrees(a)
				}
				h.site.Set(second)
				h.awaitPublished(second)
				h.checkOnlyPublished(wanip.IPv4, first, second)
			case 2, 3: // the address is kept until the providers agree again
				h.awaitAmbiguousAtFirstAddress(a)
				h.site.Set(second)
				h.site.Heal()
				h.awaitPublished(second)
				h.checkOnlyPublished(wanip.IPv4, first, second)
			default: // the wrong address wins
				h.awaitPublished(wrongAddr)
				h.site.Heal()
				h.awaitPublished(first)
			}
		})
	}
}

// awaitFirstProviderDisagrees waits until an Event and a metric report the wrong address of provider 0.
func (h *harness) awaitFirstProviderDisagrees(replica *stack.IPController) {
	note := h.awaitEvent("Warning", "SourceDisagrees")
	if !strings.Contains(note, h.site.Operator(0)+" says "+wrongAddr.String()) {
		h.Errorf("the Event's message is %q", note)
	}
	h.awaitMetric(replica, is(0), "spokedns_wan_ip_source_healthy", "source="+h.site.Operator(0))
}

// awaitAmbiguousAtFirstAddress waits until the ConfigMap, an Event, the metrics and /raw report that the vote has no winner.
func (h *harness) awaitAmbiguousAtFirstAddress(replica *stack.IPController) {
	h.awaitStatus(first, "Ambiguous")
	note := h.awaitEvent("Warning", "QuorumLost")
	if !strings.Contains(note, "the address stays "+first.String()) {
		h.Errorf("the Event's message is %q", note)
	}
	h.awaitMetric(replica, positive, "spokedns_wan_ip_rounds_total", "status=Ambiguous")
	h.awaitMetric(replica, is(1), "spokedns_wan_ip_status", "status=Ambiguous")
	h.awaitRaw(replica, func(raw stack.Raw) bool {
		return raw.IPv4.Usable && raw.IPv4.IP == first.String() && raw.IPv4.Status == "Ambiguous"
	})
}

func TestTwoDifferentWrongAddressesDoNotBlockAChange(t *testing.T) {
	t.Parallel()
	h := newHarness(t, stack.SiteConfig{})
	h.startReplica("a")
	h.awaitPublished(first)
	h.site.Lie(wrongAddr, 0)
	h.site.Lie(addr("1.2.3.5"), 3)
	h.site.Set(second)
	h.awaitPublished(second)
	h.checkOnlyPublished(wanip.IPv4, first, second)
}

// respondWith returns a handler with a fixed response. headers are pairs of name and value.
func respondWith(status int, body string, headers ...string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		for i := 0; i < len(headers); i += 2 {
			w.Header().Set(headers[i], headers[i+1])
		}
		w.WriteHeader(status)
		_, _ = io.WriteString(w, body)
	}
}

// withWrongTransactionID changes the ID of a DNS reply, and also the transaction ID if the reply is one of STUN.
func withWrongTransactionID(reply []byte) [][]byte {
	scramble := func(id []byte) {
		for i := range id {
			id[i] ^= 0x5a // any change will do
		}
	}
	const stunMagicCookie = "\x21\x12\xa4\x42"
	scramble(reply[:2])
	if string(reply[4:8]) == stunMagicCookie {
		scramble(reply[8:20])
	}
	return [][]byte{reply}
}

// While two of five providers are broken, the others decide. While all are broken, the ipcontroller keeps the address and reports the
// problem. It recovers by itself.
func TestBrokenSourcesAreIgnored(t *testing.T) {
	t.Parallel()
	web := []string{"text", "text", "text", "text", "text"}
	page := "<html><head><title>Hotel Wifi</title></head><body>Welcome! Your address is " + wrongAddr.String() + "</body></html>"
	wrongProvider := func(h *harness) string { // a working provider with a wrong address, as the target of redirects
		o, err := stack.NewSite(h.TempDir(), stack.SiteConfig{Kinds: web[:1]}, wrongAddr)
		h.must(err)
		h.Cleanup(o.Close)
		source := o.Args()[1] // --ipv4-sources=OPERATOR=URL
		return strings.SplitN(source, "=", 3)[2]
	}
	packets := []string{"dot", "stun", "dns", "dot", "stun"}
	for name, c := range map[string]struct {
		protocols   []string // of the five providers; nil: the default
		corrupt     func(h *harness, which ...int)
		failureKind string // the label "kind" of the failure metric; empty: any
	}{
		"down": {
			corrupt:     func(h *harness, which ...int) { h.site.Down(which...) },
			failureKind: "no-answer",
		},
		"slow": {
			corrupt:     func(h *harness, which ...int) { h.site.Slow(time.Minute, which...) },
			failureKind: "no-answer",
		},
		"redirects": {
			protocols: web,
			corrupt: func(h *harness, which ...int) {
				h.site.Answer(respondWith(302, "", "Location", wrongProvider(h)), which...)
			},
			failureKind: "refused",
		},
		"permanent redirect": {
			protocols: web,
			corrupt: func(h *harness, which ...int) {
				h.site.Answer(respondWith(301, wrongAddr.String(), "Location", wrongProvider(h)), which...)
			},
			failureKind: "refused",
		},
		"captive portal": {
			protocols:   web,
			corrupt:     func(h *harness, which ...int) { h.site.Answer(respondWith(200, page), which...) },
			failureKind: "not-address",
		},
		"portal's login": {
			protocols:   web,
			corrupt:     func(h *harness, which ...int) { h.site.Answer(respondWith(511, page), which...) },
			failureKind: "refused",
		},
		"private": {
			corrupt:     func(h *harness, which ...int) { h.site.Lie(addr("192.168.1.1"), which...) },
			failureKind: "not-public",
		},
		"shared space": {
			corrupt:     func(h *harness, which ...int) { h.site.Lie(addr("100.64.3.4"), which...) },
			failureKind: "not-public",
		},
		"documentation": {
			corrupt:     func(h *harness, which ...int) { h.site.Lie(addr("203.0.113.9"), which...) },
			failureKind: "not-public",
		},
		"multicast": {
			corrupt:     func(h *harness, which ...int) { h.site.Lie(addr("224.0.0.9"), which...) },
			failureKind: "not-public",
		},
		"two addresses": {
			protocols: web,
			corrupt: func(h *harness, which ...int) {
				h.site.Answer(respondWith(200, wrongAddr.String()+"\n"+first.String()+"\n"), which...)
			},
			failureKind: "not-address",
		},
		"an error with an address": {
			protocols:   web,
			corrupt:     func(h *harness, which ...int) { h.site.Answer(respondWith(500, wrongAddr.String()+"\n"), which...) },
			failureKind: "refused",
		},
		"a huge body": {
			protocols: web,
			corrupt: func(h *harness, which ...int) {
				h.site.Answer(respondWith(200, wrongAddr.String()+strings.Repeat(" ", 8<<20)), which...)
			},
			failureKind: "not-address",
		},
		"the wrong family": {
			protocols:   web,
			corrupt:     func(h *harness, which ...int) { h.site.Lie(addr("2620:fe::9"), which...) },
			failureKind: "wrong-family",
		},
		"mapped": {
			protocols: web,
			corrupt: func(h *harness, which ...int) {
				h.site.Answer(respondWith(200, "::ffff:"+wrongAddr.String()), which...)
			},
			failureKind: "wrong-family",
		},
		"nothing": {
			protocols:   web,
			corrupt:     func(h *harness, which ...int) { h.site.Answer(respondWith(200, ""), which...) },
			failureKind: "not-address",
		},
		"no content": {
			protocols:   web,
			corrupt:     func(h *harness, which ...int) { h.site.Answer(respondWith(204, ""), which...) },
			failureKind: "refused",
		},
		"packets of garbage": {
			protocols: packets,
			corrupt: func(h *harness, which ...int) {
				h.site.AnswerPackets(func(reply []byte) [][]byte { return [][]byte{reply[:len(reply)/2], []byte("garbage")} }, which...)
			},
		},
		"wrong transaction ID": {
			protocols: packets,
			corrupt: func(h *harness, which ...int) {
				h.site.AnswerPackets(withWrongTransactionID, which...)
			},
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			h := newHarness(t, stack.SiteConfig{Kinds: c.protocols})
			a := h.startReplica("a")
			h.awaitPublished(first)
			c.corrupt(h, 0, 1) // the first two providers
			h.site.Set(second)
			h.awaitPublished(second)

			c.corrupt(h) // all providers
			h.awaitStatus(second, "Holding")
			note := h.awaitEvent("Warning", "QuorumLost")
			if !strings.Contains(note, "the address stays "+second.String()) {
				t.Errorf("the Event's message is %q", note)
			}
			labels := []string{"family=ipv4"}
			if c.failureKind != "" {
				labels = append(labels, "kind="+c.failureKind)
			}
			h.awaitMetric(a, positive, "spokedns_wan_ip_discovery_failures_total", labels...)
			h.awaitMetric(a, positive, "spokedns_wan_ip_rounds_total", "status=Holding")
			h.awaitMetric(a, is(1), "spokedns_wan_ip_status", "status=Holding")
			h.awaitRaw(a, func(raw stack.Raw) bool {
				return raw.IPv4.Usable && raw.IPv4.IP == second.String() && raw.IPv4.Status == "Holding"
			})

			h.site.Set(third)
			h.site.Heal()
			h.awaitPublished(third)
			h.checkOnlyPublished(wanip.IPv4, first, second, third)
		})
	}
}

func TestRetryAfterOfASourceIsRespected(t *testing.T) {
	t.Parallel()
	h := newHarness(t, stack.SiteConfig{Kinds: []string{"text", "text", "text", "text", "text"}})
	a := h.startReplica("a")
	h.awaitPublished(first)

	const throttled = 2 // the index of a provider
	h.site.Answer(respondWith(http.StatusTooManyRequests, "", "Retry-After", "8"), throttled)
	h.awaitMetric(a, positive, "spokedns_wan_ip_discovery_failures_total", "kind=throttled", "source="+h.site.Operator(throttled))
	began := time.Now()
	queries := h.site.Asked()[throttled]
	h.site.Heal(throttled)
	h.site.Set(second)
	h.awaitPublished(second)
	if n := h.site.Asked()[throttled] - queries; n > 0 && time.Since(began) < 6*time.Second {
		t.Errorf("the source was queried %d times before Retry-After had passed", n)
	}
	h.awaitMetric(a, is(1), "spokedns_wan_ip_source_healthy", "source="+h.site.Operator(throttled))
	if h.site.Asked()[throttled] == queries {
		t.Error("the source is reported as healthy, but was not queried again")
	}
}

// The router's external address differs from the one that the providers see.
func TestCarrierGradeNATIsReported(t *testing.T) {
	t.Parallel()
	h := newHarness(t, stack.SiteConfig{Router: true})
	h.site.Router.Say(addr("100.64.7.8"))
	a := h.startReplica("a")
	h.awaitPublished(first)
	note := h.awaitEvent("Warning", "BehindCGNAT")
	if !strings.Contains(note, "100.64.7.8") || !strings.Contains(note, first.String()) {
		t.Errorf("the Event's message is %q", note)
	}
	h.awaitMetric(a, is(1), "spokedns_wan_ip_behind_cgnat")
	if !h.state().BehindCGNAT {
		t.Errorf("annotations %v", h.configMap().Annotations)
	}

	h.site.Set(second) // the NAT is gone: the router now has the public address
	h.awaitPublished(second)
	h.awaitMetric(a, is(0), "spokedns_wan_ip_behind_cgnat")
	h.checkOnlyPublished(wanip.IPv4, first, second)
}

func TestIPv4AndIPv6HaveIndependentStatuses(t *testing.T) {
	t.Parallel()
	h := newHarness(t, stack.SiteConfig{})
	ipv6Site, err := stack.NewSite(h.TempDir(), stack.SiteConfig{Family: wanip.IPv6}, addr("2620:fe::10"))
	h.must(err)
	t.Cleanup(ipv6Site.Close)
	// --ca-file must contain the CAs of both sites.
	args := ipv6Site.Args()[1:] // without its own --ca-file
	args = append(args, "--ipv6-mode=echo", "--ca-file="+h.concatFiles(h.site.CAFile, ipv6Site.CAFile))
	a := h.startReplica("a", args...)
	h.awaitPublished(first)
	h.awaitPublished(addr("2620:fe::10"))

	h.site.Down()
	h.awaitStatus(first, "Holding")
	ipv6Site.Set(addr("2620:fe::20"))
	h.awaitPublished(addr("2620:fe::20"))
	h.awaitRaw(a, func(raw stack.Raw) bool {
		return raw.IPv4.Status == "Holding" && raw.IPv4.Usable && raw.IPv6.Status == "Verified" && raw.IPv6.IP == "2620:fe::20"
	})
	h.checkOnlyPublished(wanip.IPv4, first)
	h.checkOnlyPublished(wanip.IPv6, addr("2620:fe::10"), addr("2620:fe::20"))
}
