package finding

import (
	"strings"
	"testing"

	"pgregory.net/rapid"
	"sigs.k8s.io/yaml"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy"
)

const www = "www.example.org"

type fakeFlags struct {
	Excluding, Ignoring string
	Unmanaged           []string
}

func (fakeFlags) ManagesRecord(string, string) bool              { return true }
func (f fakeFlags) ExcludedBy(*claim.Claim, string) string       { return f.Excluding }
func (f fakeFlags) IgnoredBy(*claim.Claim, string) string        { return f.Ignoring }
func (f fakeFlags) UnmanagedTypes(*claim.Claim, string) []string { return f.Unmanaged }

// situation is an object with its surroundings.
type situation struct {
	*claim.Claim
	claim.Attachment
	fakeFlags
	Filters policy.Filters
}

// situationOf parses the fields in which a situation differs from an Ingress for www. P/ stands for prefix, and WWW for www.
func situationOf(t *testing.T, fields string) (*Examiner, *claim.Claim) {
	t.Helper()
	s := situation{Claim: ingress(nil)}
	if err := yaml.UnmarshalStrict([]byte(strings.NewReplacer("P/", prefix, "WWW", www).Replace("{"+fields+"}")), &s); err != nil {
		t.Fatal(err)
	}
	rules, err := policy.New(policy.Config{Views: []policy.View{{Name: "public", Zones: []string{"example.org"}}}, Filters: s.Filters})
	if err != nil {
		t.Fatal(err)
	}
	return NewExaminer(Installation{
		Keys:           keys(),
		Attachment:     func(claim.Ref, string) claim.Attachment { return s.Attachment },
		IngressClasses: func() []string { return []string{"nginx"} },
	}, rules, s.fakeFlags, nil), s.Claim
}

func TestWhy(t *testing.T) {
	const route, hidden = "kind: httproute, hosts: [], unserved: [WWW], ", "hosts: [], specHosts: [WWW], "
	for _, tt := range []struct {
		fields               string
		unreported, reported Kind
		reason               string
	}{
		{"", None, None, ""},
		{"annotations: {P/ttl: soon}", None, None, ""},
		{"isTerminating: true", None, None, ""},
		{hidden + "isTerminating: true", Deleted, Deleted, "it is being deleted"},
		{"filters: {sources: [crd]}", Filter, Filter, "--source=ingress"},
		{"filters: {namespaces: [a]}", Filter, Filter, "webhook.externalDNS.namespace)"},
		{"filters: {labelFilter: a}, pending: true", Filter, Filter, "--label-filter "},
		{"filters: {annotationFilter: a}", Filter, Filter, "--annotation-filter "},
		{"filters: {ingressClasses: [a]}", Filter, Filter, "--ingress-class "},
		{"filters: {serviceTypes: [NodePort]}, kind: service", Filter, Filter, "--service-type-filter "},
		{route + "named: [{}], filters: {gatewayName: a}", Filter, Filter, "--gateway-name "},
		{route + "named: [{}], filters: {gatewayNamespace: a}", Filter, Filter, "--gateway-namespace "},
		{route + "named: [{}], filters: {gatewayLabelFilter: a}", Filter, Filter, "--gateway-label-filter "},
		{route + "mesh: true", Mesh, Mesh, "names no Gateway"},
		{route + "rejected: why", NoGateway, NoGateway, "accepts it: why"},
		{route + "rejected: why, unknown: forbidden", None, None, ""},
		{"rejected: why", NoAddress, None, "why"},
		{"rejected: why, targets: [10.0.0.1]", None, None, ""},
		{"excluding: --flag, unmanaged: [MX]", Flag, Flag, "--flag"},
		{"ignoring: --flag", Flag, None, "--flag"},
		{"unmanaged: [MX]", MissingFlag, MissingFlag, "type MX"},
		{"listenerSet: a/b", MissingFlag, None, "--gateway-listener-sets"},
		{"pending: true, ingressClass: ngnix", NoClass, NoClass, "did you mean nginx?"},
		{"pending: true, ingressClass: nginx", None, None, ""},
		{"others: {WWW: [SRV 1 1 1 a.test]}", InvalidValue, None, "final dot"},
		{"others: {WWW: [SRV 1 1 1 a.test.]}", None, None, ""},
		{hidden + "annotations: {P/controller: other, P/hostnames: WWW}", ForOthers, ForOthers, "controller"},
		{hidden + "annotations: {P/ingress-hostname-source: spec}", Mistake, Mistake, "must be defined-hosts-only"},
		{hidden + "annotations: {P/ingress-hostname-source: defined-hosts-only, P/ttl: soon}", Mistake, Mistake, "hostname-source"},
		{hidden + "kind: httproute, annotations: {P/gateway-hostname-source: defined-hosts-only}", None, None, ""},
		{"hosts: [], annotations: {P/controller: other}", None, None, ""},
		{"hosts: [], annotations: {P/hostname: 'https://a.example.org/www'}", None, None, ""},
	} {
		e, c := situationOf(t, tt.fields)
		got, despiteReport := e.Why(c, www, Unreported), e.Why(c, www, Reported)
		if got.Kind != tt.unreported || despiteReport.Kind != tt.reported || !strings.Contains(got.Reason, tt.reason) {
			t.Errorf("%+v: got the kinds %d and %d: %s", tt, got.Kind, despiteReport.Kind, got)
		}
	}
}

func TestOtherAnnotationsAreNeverTheCause(t *testing.T) {
	e, _ := situationOf(t, "")
	rapid.Check(t, func(t *rapid.T) {
		key := rapid.SampledFrom([]string{prefix + "ttl", prefix + "tagret", alpha + "target", prefix + "access", "exposure"})
		c := &claim.Claim{Annotations: rapid.MapOf(key, rapid.OneOf(rapid.Just(www), rapid.String())).Draw(t, "annotations")}
		if got := e.Why(c, rapid.SampledFrom([]string{NoHost, www}).Draw(t, "host"), Unreported); got.IsCause() {
			t.Fatal(got)
		}
	})
}

func TestARuleIsSuspectedIfNoObjectHasItsLabel(t *testing.T) {
	c := ingress(nil)
	c.Ignored = &claim.Metadata{Labels: map[string]string{"exposrue": "public"}}
	for labelOfOther, want := range map[string]Kind{"exposure": Mistake, "team": UnusedKey} {
		objects := claim.NewIndex()
		objects.Put(&claim.Claim{Labels: map[string]string{labelOfOther: "public"}})
		if got := NewExaminer(Installation{Keys: keys()}, nil, nil, objects.Snapshot()).Remarks(c); len(got) != 1 || got[0].Kind != want {
			t.Errorf("another object has the label %s: got %q", labelOfOther, got)
		}
	}
}
