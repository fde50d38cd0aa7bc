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

// k of five providers report the same wrong address. Up to three cannot get it published. Four can, which is an inherent limit of voting.
func TestWrongAddressNeedsFourOfFiveProviders(t *testing.T) {
	t.Parallel()
	for k := range 6 {
		t.Run(fmt.Sprint(k), func(t *testing.T) {
			t.Parallel()
			h := newHarness(t, stack.SiteConfig{})
			a := h.replica("a")
			h.awaitPublished(first)
			var faulty []int
			for i := range k {
				faulty = append(faulty, i)
			}
			if k > 0 {
				h.site.Lie(wrongAddr, faulty...)
			}
			switch {
			case k <= 1:
				if k == 1 {
					note := h.awaitEvent("Warning", "SourceDisagrees")
					if !strings.Contains(note, h.site.Operator(0)+" says "+wrongAddr.String()) {
						t.Errorf("the Event's message is %q", note)
					}
					h.awaitMetric(a, is(0), "spokedns_wan_ip_source_healthy", "source="+h.site.Operator(0))
				}

				h.site.Set(second)
				h.awaitPublished(second)
				h.checkOnlyPublished(wanip.IPv4, first, second)
			case k <= 3:
				h.awaitStatus(first, "Ambiguous")
				note := h.awaitEvent("Warning", "QuorumLost")
				if !strings.Contains(note, "the address stays "+first.String()) {
					t.Errorf("the Event's message is %q", note)
				}
				h.awaitMetric(a, positive, "spokedns_wan_ip_rounds_total", "status=Ambiguous")
				h.awaitMetric(a, is(1), "spokedns_wan_ip_status", "status=Ambiguous")
				h.awaitRaw(a, func(raw stack.Raw) bool {
					return raw.IPv4.Usable && raw.IPv4.IP == first.String() && raw.IPv4.Status == "Ambiguous"
				})

				h.site.Set(second)
				h.site.Heal()
				h.awaitPublished(second)
				h.checkOnlyPublished(wanip.IPv4, first, second)
			default:
				h.awaitPublished(wrongAddr)
				h.site.Heal()
				h.awaitPublished(first)
			}
		})
	}
}

func TestTwoDifferentWrongAddressesDoNotBlockAChange(t *testing.T) {
	t.Parallel()
	h := newHarness(t, stack.SiteConfig{})
	h.replica("a")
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
		kinds   []string
		corrupt func(h *harness, which ...int)
		kind    string // of the error, in metrics
	}{
		"down": {
			corrupt: func(h *harness, which ...int) { h.site.Down(which...) },
			kind:    "no-answer",
		},
		"slow": {
			corrupt: func(h *harness, which ...int) { h.site.Slow(time.Minute, which...) },
			kind:    "no-answer",
		},
		"redirects": {
			kinds: web,
			corrupt: func(h *harness, which ...int) {
				h.site.Answer(respondWith(302, "", "Location", wrongProvider(h)), which...)
			},
			kind: "refused",
		},
		"permanent redirect": {
			kinds: web,
			corrupt: func(h *harness, which ...int) {
				h.site.Answer(respondWith(301, wrongAddr.String(), "Location", wrongProvider(h)), which...)
			},
			kind: "refused",
		},
		"captive portal": {
			kinds:   web,
			corrupt: func(h *harness, which ...int) { h.site.Answer(respondWith(200, page), which...) },
			kind:    "not-address",
		},
		"portal's login": {
			kinds:   web,
			corrupt: func(h *harness, which ...int) { h.site.Answer(respondWith(511, page), which...) },
			kind:    "refused",
		},
		"private": {
			corrupt: func(h *harness, which ...int) { h.site.Lie(addr("192.168.1.1"), which...) },
			kind:    "not-public",
		},
		"shared space": {
			corrupt: func(h *harness, which ...int) { h.site.Lie(addr("100.64.3.4"), which...) },
			kind:    "not-public",
		},
		"documentation": {
			corrupt: func(h *harness, which ...int) { h.site.Lie(addr("203.0.113.9"), which...) },
			kind:    "not-public",
		},
		"multicast": {
			corrupt: func(h *harness, which ...int) { h.site.Lie(addr("224.0.0.9"), which...) },
			kind:    "not-public",
		},
		"two addresses": {
			kinds: web,
			corrupt: func(h *harness, which ...int) {
				h.site.Answer(respondWith(200, wrongAddr.String()+"\n"+first.String()+"\n"), which...)
			},
			kind: "not-address",
		},
		"an error with an address": {
			kinds:   web,
			corrupt: func(h *harness, which ...int) { h.site.Answer(respondWith(500, wrongAddr.String()+"\n"), which...) },
			kind:    "refused",
		},
		"a huge body": {
			kinds: web,
			corrupt: func(h *harness, which ...int) {
				h.site.Answer(respondWith(200, wrongAddr.String()+strings.Repeat(" ", 8<<20)), which...)
			},
			kind: "not-address",
		},
		"the wrong family": {
			kinds:   web,
			corrupt: func(h *harness, which ...int) { h.site.Lie(addr("2620:fe::9"), which...) },
			kind:    "wrong-family",
		},
		"mapped": {
			kinds: web,
			corrupt: func(h *harness, which ...int) {
				h.site.Answer(respondWith(200, "::ffff:"+wrongAddr.String()), which...)
			},
			kind: "wrong-family",
		},
		"nothing": {
			kinds:   web,
			corrupt: func(h *harness, which ...int) { h.site.Answer(respondWith(200, ""), which...) },
			kind:    "not-address",
		},
		"no content": {
			kinds:   web,
			corrupt: func(h *harness, which ...int) { h.site.Answer(respondWith(204, ""), which...) },
			kind:    "refused",
		},
		"packets of garbage": {
			kinds: packets,
			corrupt: func(h *harness, which ...int) {
				h.site.AnswerPackets(func(reply []byte) [][]byte { return [][]byte{reply[:len(reply)/2], []byte("garbage")} }, which...)
			},
		},
		"wrong transaction ID": {
			kinds: packets,
			corrupt: func(h *harness, which ...int) {
				const stunMagicCookie = "\x21\x12\xa4\x42"
				h.site.AnswerPackets(func(reply []byte) [][]byte {
					for i := range 20 { // the id of DNS, and the transaction id of STUN
						inDNSID := i < 2
						inSTUNID := i >= 8 && string(reply[4:8]) == stunMagicCookie
						if inDNSID || inSTUNID {
							reply[i] ^= 0x5a // any change will do
						}
					}
					return [][]byte{reply}
				}, which...)
			},
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			h := newHarness(t, stack.SiteConfig{Kinds: c.kinds})
			a := h.replica("a")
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
			if c.kind != "" {
				labels = append(labels, "kind="+c.kind)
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
	a := h.replica("a")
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
	a := h.replica("a")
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
	six, err := stack.NewSite(h.TempDir(), stack.SiteConfig{Family: wanip.IPv6}, addr("2620:fe::10"))
	h.must(err)
	t.Cleanup(six.Close)
	// --ca-file must contain the CAs of both sites.
	args := six.Args()[1:] // without its own --ca-file
	args = append(args, "--ipv6-mode=echo", "--ca-file="+h.join(h.site.CAFile, six.CAFile))
	a := h.replica("a", args...)
	h.awaitPublished(first)
	h.awaitPublished(addr("2620:fe::10"))

	h.site.Down()
	h.awaitStatus(first, "Holding")
	six.Set(addr("2620:fe::20"))
	h.awaitPublished(addr("2620:fe::20"))
	h.awaitRaw(a, func(raw stack.Raw) bool {
		return raw.IPv4.Status == "Holding" && raw.IPv4.Usable && raw.IPv6.Status == "Verified" && raw.IPv6.IP == "2620:fe::20"
	})
	h.checkOnlyPublished(wanip.IPv4, first)
	h.checkOnlyPublished(wanip.IPv6, addr("2620:fe::10"), addr("2620:fe::20"))
}
