package finding

import (
	"strings"
	"testing"

	"pgregory.net/rapid"
	"sigs.k8s.io/yaml"

	"github.com/spokedns/spokedns/webhook/claim"
)

const (
	prefix = "external-dns.kubernetes.io/"
	alpha  = "external-dns.alpha.kubernetes.io/"
)

func keys() Keys {
	return Keys{Prefixes: []string{prefix, alpha}, Labels: []string{"exposure"}, Annotations: []string{"team"}}
}

func ingress(annotations map[string]string) *claim.Claim {
	return &claim.Claim{Ref: claim.Ref{Kind: "ingress"}, Hosts: []string{"www.example.org"}, Annotations: annotations}
}

// mistakes returns the remarks about an object that are not probably intended.
func mistakes(c *claim.Claim) (all []string) {
	for _, f := range NewExaminer(Installation{Keys: keys()}, nil, nil, nil).Remarks(c) {
		if !f.Kind.IsExclusion() {
			all = append(all, f.Reason)
		}
	}
	return all
}

func TestMistakes(t *testing.T) {
	// P/ stands for prefix, and A/ for alpha.
	for metadata, want := range map[string]string{
		`annotations: {P/hostname: "*.example.org, Bücher.example.org.,", P/target: "::1,lb.example.org", P/ttl: 5m}`: "",
		`annotations: {P/aws-weight: "1", P/exclude: "true", P/webhook-ttl: "1", A/ttl: "60", P/ttl: "60", team: a}`:  "",
		`{labels: {exposure: public, app: a}, annotations: {exposure: public}}`:                                       "",

		`annotations: {P/hostnames: a.example.org}`:                                 "must be " + prefix + "hostname",
		`annotations: {external-dns.io/hostname: a.example.org}`:                    "must be " + prefix + "hostname",
		`annotations: {externaldns.k8s.io/TTL: "60"}`:                               "must be " + prefix + "ttl",
		`annotations: {external-dns.kubernetes.io.target: 10.0.0.1}`:                "must be " + prefix + "target",
		`annotations: {external-dns/webhook-view: internal}`:                        "must be " + prefix + "webhook-view",
		`annotations: {P/hostname: a.example.org b.example.org}`:                    "separated by commas",
		`annotations: {P/hostname: "a.example.org,\nb.example.org"}`:                "separated by commas",
		`annotations: {P/hostname: "https://a.example.org"}`:                        "complete host names",
		`annotations: {A/hostname: www}`:                                            "complete host names",
		`annotations: {P/internal-hostname: a.example.org}`:                         "only reads it on a Service",
		`annotations: {P/target: 10.0.0.300}`:                                       "must be IP addresses",
		`annotations: {P/ttl: 5 min}`:                                               "a duration such as 5m",
		`annotations: {P/controller: dns-controler}`:                                "ignores the object",
		`{ingressClass: nginx, annotations: {P/controller: nginx}}`:                 "ignores the object",
		`annotations: {P/controller: external-dns}`:                                 "ignores the object",
		`annotations: {P/ingress-hostname-source: annotation}`:                      "defined-hosts-only or annotation-only",
		`{hosts: [], annotations: {P/ingress-hostname-source: defined-hosts-only}}`: "without a host name",
		`annotations: {P/target: 10.0.0.1, A/target: 10.0.0.2}`:                     "has another value",
		`annotations: {exposure: public}`:                                           "read the label exposure",
		`labels: {exposrue: public}`:                                                "read the label exposure",
		`labels: {team: a}`:                                                         "read the annotation team",
		`labels: {P/hostname: a.example.org}`:                                       "must be an annotation",
	} {
		c := ingress(nil)
		expanded := strings.NewReplacer("P/", prefix, "A/", alpha).Replace(metadata)
		if err := yaml.Unmarshal([]byte(expanded), c); err != nil {
			t.Fatal(err)
		}
		got := mistakes(c)
		wantCount := 0
		if want != "" {
			wantCount = 1
		}
		if len(got) != wantCount || !strings.Contains(strings.Join(got, ""), want) {
			t.Errorf("%s: got %q, want %q", metadata, got, want)
		}
	}
}

func TestAnotherControllerIsReportedButNoMistake(t *testing.T) {
	for value, isOptOut := range map[string]bool{"none": true, "other": true, "": true, "dns-controller": false} {
		c := ingress(map[string]string{alpha + "controller": value})
		if got := keys().whyNotRequested(c, NoHost).Reason; strings.Contains(got, "ignores the object") != isOptOut {
			t.Errorf("%q: got %q, want an opt-out: %v", value, got, isOptOut)
		}
		if got := mistakes(c); len(got) > 0 {
			t.Errorf("%q: got the mistakes %q", value, got)
		}
	}
}

func TestAKeyWithAMissingLetterIsFound(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		key := prefix + rapid.SampledFrom(names()).Draw(t, "name")
		isLetter := func(i int) bool { return key[i] >= 'a' }
		at := rapid.IntRange(0, len(key)-1).Filter(isLetter).Draw(t, "letter")
		got := mistakes(ingress(map[string]string{key[:at] + key[at+1:]: "value"}))
		if len(got) != 1 || !strings.HasSuffix(got[0], "must be "+key) {
			t.Fatalf("got %q, want %s", got, key)
		}
	})
}

func FuzzOnlyKeysOfConcernHaveMistakes(f *testing.F) {
	f.Add(prefix+"hostname", "a b")
	f.Add("Exposure", "")
	f.Add("/", ",")
	f.Fuzz(func(t *testing.T, key, value string) {
		if got := mistakes(ingress(map[string]string{key: value})); len(got) > 0 && !keys().Concerns(key) {
			t.Errorf("the watcher would not keep %q, and miss %q", key, got)
		}
	})
}

func TestWhyNotRequestedFindsTheHost(t *testing.T) {
	for _, tt := range []struct {
		key, value string
		want       bool
	}{
		{prefix + "hostnames", "a.example.org, Shop.example.org.", true},
		{"external-dns.io/hostname", "shop.example.org", true},
		{prefix + "hostname", "https://shop.example.org/cart", true},
		{prefix + "hostname", "a.example.org\nshop.example.org", true},
		{alpha + "internal-hostname", `["shop.example.org"]`, true},
		{prefix + "hostnames", "www.shop.example.org", false},
		{prefix + "target", "shop.example.org", false},
		{"example.org/hostname", "shop.example.org", false},
	} {
		pair := map[string]string{tt.key: tt.value}
		for _, c := range []*claim.Claim{{Annotations: pair}, {Ignored: &claim.Metadata{Annotations: pair}}} {
			if got := keys().whyNotRequested(c, "shop.example.org").Reason; strings.Contains(got, tt.key) != tt.want {
				t.Errorf("%+v: got %q", tt, got)
			}
		}
	}

	labeled := &claim.Claim{Ignored: &claim.Metadata{Labels: map[string]string{prefix + "hostname": "shop.example.org"}}}
	if got := keys().whyNotRequested(labeled, "shop.example.org").Reason; !strings.Contains(got, "must be an annotation") {
		t.Errorf("got %q for a label", got)
	}
}

func TestWhyNotRequestedBlamesNoOtherMistake(t *testing.T) {
	c := &claim.Claim{
		Annotations: map[string]string{prefix + "hostname": "www.example.org", prefix + "tagret": "10.0.0.1"},
		Ignored:     &claim.Metadata{Annotations: map[string]string{alpha + "hostname": "shop.example.org"}},
	}
	k := Keys{Prefixes: []string{prefix}}
	if got := k.whyNotRequested(c, "shop.example.org"); got.Kind != ForOthers || strings.Contains(got.Reason, "tagret") {
		t.Errorf("got %q for an annotation that may be for another external-dns", got)
	}
	c.Annotations[prefix+"controller"] = "dns-controler"
	if got := k.whyNotRequested(c, "www.example.org").Reason; !strings.Contains(got, "dns-controler") || strings.Contains(got, "tagret") {
		t.Errorf("got %q, want only the annotation controller", got)
	}
}

func TestAnIngressCanOptOutWithItsHostnameSource(t *testing.T) {
	const key = prefix + "ingress-hostname-source"
	for value, want := range map[string]Kind{"annotation-only": ForOthers, "defined-hosts-only": Mistake} {
		c := &claim.Claim{Ref: claim.Ref{Kind: "ingress"}, Annotations: map[string]string{key: value}}
		if got, why := (Keys{Prefixes: []string{prefix}}).checkValue(c, key); got != want || strings.Contains(why, "remove") {
			t.Errorf("%s: got %v, %q", value, got, why)
		}
	}
}

func TestStandardAnnotationsAreForOthersWithACustomPrefix(t *testing.T) {
	c := ingress(map[string]string{alpha + "target": "203.0.113.10"})
	for read, want := range map[string]Kind{"lan.example.org/": ForOthers, prefix: Mistake} {
		if got, why := (Keys{Prefixes: []string{read}}).checkAnnotation(c, alpha+"target", nil); got != want {
			t.Errorf("with %s: got kind %d (%s), want %d", read, got, why, want)
		}
	}
}

func TestMistakesOfGateway(t *testing.T) {
	const prefix = "external-dns.kubernetes.io/"
	for names, want := range map[string]int{"target": 0, "target cloudflare-proxied": 1, "ttl aws-weight": 2, "aws-weight hostname ttl": 0} {
		annotations := map[string]string{"cert-manager.io/issuer": "x"}
		for name := range strings.FieldsSeq(names) {
			annotations[prefix+name] = "x"
		}
		if got := (Keys{Prefixes: []string{prefix}}).MistakesOfGateway(annotations); len(got) != want {
			t.Errorf("%s: got %q, want %d mistakes", names, got, want)
		}
	}
}

func TestAMisspelledKeyBesideTheRightOneIsOneMistake(t *testing.T) {
	const custom = "lan.example.org/"
	for wrong, tt := range map[string]struct {
		read        string
		annotations map[string]string
	}{
		"external-dns.kubernets.io/ttl": {prefix, map[string]string{prefix + "ttl": "60"}},
		custom + "tll":                  {custom, map[string]string{custom + "ttl": "60", prefix + "ttl": "60", prefix + "tll": "30"}},
	} {
		tt.annotations[wrong] = "30"
		got := (Keys{Prefixes: []string{tt.read}}).remarks(ingress(tt.annotations), nil)
		if len(got) != 1 || got[0].Kind != Mistake || got[0].key != wrong {
			t.Errorf("%s: got %v", wrong, got)
		}
	}
}

func TestTheCustomPrefixOfAnotherInstallationIsNoMistake(t *testing.T) {
	const other = "external-dns.lan.example.org/ttl"
	c := ingress(map[string]string{prefix + "ttl": "60", other: "30"})
	if got, why := (Keys{Prefixes: []string{prefix}}).checkAnnotation(c, other, nil); got != ForOthers {
		t.Errorf("got kind %d: %s", got, why)
	}
}
