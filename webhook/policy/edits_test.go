package policy_test

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/goccy/go-yaml"
	"pgregory.net/rapid"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/policy/ruleedit"
)

// shopAndWiki returns two Ingresses: one of class public in the namespace shop, and one of class internal in the namespace wiki.
func shopAndWiki() claim.Facts {
	index := claim.NewIndex()
	for namespace, class := range map[string]string{"shop": "public", "wiki": "internal"} {
		index.Put(&claim.Claim{
			Ref: claim.Ref{Kind: "ingress", Namespace: namespace, Name: "web"}, IngressClass: class, Labels: map[string]string{"dns": class},
			Hosts: []string{namespace + ".example.org"}, Targets: []string{"10.0.0.1"},
		})
	}
	return index.Snapshot()
}

// keeping returns a configuration with a keep rule for each match in a YAML list without its brackets.
func keeping(t rapid.TB, matches string) policy.Config {
	t.Helper()
	var decoded []policy.Match
	if err := yaml.Unmarshal([]byte("["+matches+"]"), &decoded); err != nil {
		t.Fatal(err)
	}
	v := policy.View{Name: "public", Zones: []string{"example.org"}}
	for _, m := range decoded {
		v.Rules = append(v.Rules, policy.Rule{Match: m, Action: policy.Keep})
	}
	return policy.Config{Views: []policy.View{v}}
}

// problemsAfter loads configurations in order, each as the matches for keeping, and returns the problems of the last one. What the
// policy remembers about earlier rules passes through JSON in between, as in the Lease.
func problemsAfter(t rapid.TB, configurations ...string) string {
	t.Helper()
	stored := []byte("{}")
	var dangling []ruleedit.Dangling
	for _, matches := range configurations {
		p, err := policy.New(keeping(t, matches))
		if err != nil {
			t.Fatal(err)
		}
		var memory ruleedit.Memory
		if err := json.Unmarshal(stored, &memory); err != nil {
			t.Fatal(err)
		}
		dangling, memory = p.InParts(policy.Facts{Claims: shopAndWiki()}).Edits(memory)
		stored, _ = json.Marshal(memory)
	}
	return problemsOf(dangling)
}

func problemsOf(dangling []ruleedit.Dangling) string {
	var problems []string
	for _, d := range dangling {
		problems = append(problems, strings.TrimPrefix(d.Problem(), "rule 1 of view public: match."))
	}
	return strings.Join(problems, "; ")
}

const (
	publicClass     = "{ingressClasses: [public]}"
	misspelledClass = "{ingressClasses: [pubilc]}"
	unusedGateway   = "{gateways: [network/external]}"
	classProblem    = `ingressClasses: "pubilc" selects no object (did you mean "public"?)`
)

// An edit is reported if a rule selected objects before, and now has a value that selects none. Values and rules that are only added for
// future objects, such as the class "next", are accepted.
func TestEditsThatSelectNothing(t *testing.T) {
	for _, c := range []struct {
		name, want     string
		configurations []string
	}{
		{"a misspelled class", classProblem, []string{publicClass, misspelledClass}},
		{"it lasts through other edits", classProblem, []string{publicClass, misspelledClass, misspelledClass + "," + unusedGateway}},
		{"one of two values", classProblem, []string{"{ingressClasses: [public, internal]}", "{ingressClasses: [pubilc, internal]}"}},
		{"a rule for all objects is narrowed", classProblem, []string{"{}", misspelledClass}},
		{"a new field", `namespaces: "shpo" selects no object (did you mean "shop"?)`, []string{
			publicClass, "{ingressClasses: [public], namespaces: [shpo]}",
		}},
		{"no object has both values", `namespaces: "wiki" selects no object (did you mean "shop"?)`, []string{
			publicClass, "{ingressClasses: [public], namespaces: [wiki]}",
		}},
		{"the key of a label", `labels: "dsn=public" selects no object (did you mean "dns=public"?)`, []string{
			"{labels: {dns: public}}", "{labels: {dsn: public}}",
		}},
		{"a pattern becomes a list with a typing error", classProblem, []string{"{}", "{ingressClasses: [internal, pubilc]}"}},
		{"a pattern becomes a list with an unused value", "", []string{"{ingressClasses: ['*']}", "{ingressClasses: [public, next]}"}},
		{"another field with a typing error", classProblem, []string{"{namespaces: [shop]}", misspelledClass}},
		{"a rule is removed, and one for future labels is added", "", []string{publicClass, "{labels: {tier: edge}}"}},
		{"the first configuration", "", []string{misspelledClass}},
		{"another class that is used", "", []string{publicClass, "{ingressClasses: [internal]}"}},
		{"a host of a list gives way to a future one", "", []string{
			"{hosts: [shop.example.org, wiki.example.org]}", "{hosts: [shop.example.org, careers.example.org]}",
		}},
		{"a host of a list is misspelled", `hosts: "wkii.example.org" selects no object (did you mean "wiki.example.org"?)`, []string{
			"{hosts: [shop.example.org, wiki.example.org]}", "{hosts: [shop.example.org, wkii.example.org]}",
		}},
		{"an unused value is added", "", []string{publicClass, "{ingressClasses: [public, next]}"}},
		{"a value is removed beside an unused one", "", []string{"{ingressClasses: [public, next]}", "{ingressClasses: [next]}"}},
		{"a rule is removed, and an unused one is added", "", []string{publicClass, unusedGateway}},
		{"the rules of the examples arrive", "", []string{"{}", "{labels: {dns: other}}," + unusedGateway + "," + publicClass}},
		{"an unused rule was too wide for a while", "", []string{"{namespaces: [next]}", "{namespaces: ['*']}", "{namespaces: [next]}"}},
		{"the rule is removed first", "", []string{publicClass, misspelledClass, "", misspelledClass}},
		{"the webhook does not read pods", "", []string{"{kinds: [ingress]}", "{kinds: [pod]}"}},
	} {
		if got := problemsAfter(t, c.configurations...); got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}

// A typing error in one field must not keep a name that the user removes from the list in another one.
func TestADanglingEditDoesNotAffectWhatLeavesAnotherList(t *testing.T) {
	const before = "{hosts: [shop.example.org, wiki.example.org], ingressClasses: [public, internal]}"
	for hosts, want := range map[string]string{
		"shop.example.org, wiki.example.org":    "shop.example.org wiki.example.org",
		"shop.example.org":                      "shop.example.org",
		"shop.example.org, careers.example.org": "shop.example.org",
		"shop.example.org, wkii.example.org":    "shop.example.org wiki.example.org",
	} {
		former, err := policy.New(keeping(t, before))
		if err != nil {
			t.Fatal(err)
		}
		p, err := policy.New(keeping(t, "{hosts: ["+hosts+"], ingressClasses: [pubilc]}"))
		if err != nil {
			t.Fatal(err)
		}
		_, memory := former.InParts(policy.Facts{Claims: shopAndWiki()}).Edits(ruleedit.Memory{})
		dangling, _ := p.InParts(policy.Facts{Claims: shopAndWiki()}).Edits(memory)
		if len(dangling) != 1 {
			t.Fatalf("%s: got the edits %v, want one", hosts, dangling)
		}
		affected := p.InParts(policy.Facts{Claims: shopAndWiki(), Dangling: dangling}).HostsAffectedBy(dangling[0])
		if got := strings.Join(slices.Sorted(slices.Values(affected)), " "); got != want {
			t.Errorf("%s: the edit affects %q, want %q", hosts, got, want)
		}
	}
}

// A rule that drops removes no name if it selects nothing. So only a typing error makes its edit doubtful.
func TestEditsOfARuleThatDrops(t *testing.T) {
	dropping := func(host string) *policy.Policy {
		c := keeping(t, "{hosts: ["+host+".example.org]}")
		c.Views[0].Rules[0].Action = policy.Drop
		p, err := policy.New(c)
		if err != nil {
			t.Fatal(err)
		}
		return p
	}
	_, memory := dropping("wiki").InParts(policy.Facts{Claims: shopAndWiki()}).Edits(ruleedit.Memory{})
	for host, want := range map[string]int{"autumn": 0, "wkii": 1} {
		if dangling, _ := dropping(host).InParts(policy.Facts{Claims: shopAndWiki()}).Edits(memory); len(dangling) != want {
			t.Errorf("%s: got the problems %q, want %d", host, problemsOf(dangling), want)
		}
	}
}

// Loading the last configuration again changes no problem, and returning to the first configuration ends all problems.
func TestARevertIsAcceptedAndASynchronizationChangesNothing(t *testing.T) {
	match := rapid.SampledFrom([]string{
		publicClass, misspelledClass, unusedGateway, "{ingressClasses: [internal]}", "{ingressClasses: [next]}", "{namespaces: [shop]}",
		"{namespaces: [shpo]}", "{namespaces: [wiki], labels: {dns: public}}",
	})
	rules := rapid.Map(rapid.SliceOfNDistinct(match, 0, 3, rapid.ID), func(all []string) string { return strings.Join(all, ",") })
	rapid.Check(t, func(t *rapid.T) {
		all := rapid.SliceOfN(rules, 1, 4).Draw(t, "configurations")
		once := problemsAfter(t, all...)
		twice := problemsAfter(t, append(all, all[len(all)-1])...)
		if once != twice {
			t.Errorf("the problems are %q, and then %q", once, twice)
		}
		if got := problemsAfter(t, append(all, all[0])...); got != "" {
			t.Errorf("the revert has the problems %q", got)
		}
	})
}

func TestMisspelledValuesAreFoundWithoutEarlierRules(t *testing.T) {
	c := keeping(t, misspelledClass+","+unusedGateway+",{namespaces: [shop-2, future]}")
	c.Names.Allow = []policy.Grant{{Namespaces: []string{"sh*", "wikki"}, Hosts: []string{"*"}}}
	want := classProblem + `; names.allow[0].namespaces: "wikki" selects no object (did you mean "wiki"?)`
	if got := problemsOf(c.Misspelled(shopAndWiki())); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestAMisspelledValueIsNamedAsTheUserWroteIt(t *testing.T) {
	c := keeping(t, misspelledClass)
	c.Spelling = func(path string) string { return strings.Replace(path, "views[0]", "config.views.public", 1) }
	const want = "rule 1 of view public: config.views.public.rules[0].match." + classProblem
	if got := problemsOf(c.Misspelled(shopAndWiki())); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

// Anybody who may edit the Lease can change the stored rules, so any field and value in them must be harmless.
func FuzzStoredRules(f *testing.F) {
	for _, field := range []string{"gateways", "hosts", "labelFilter", "labels", "targetCIDRs", "wildcard", "kinds", "future"} {
		f.Add(field, "((/ /")
		f.Add(field, "")
	}
	f.Fuzz(func(t *testing.T, field, value string) {
		p, err := policy.New(keeping(t, misspelledClass))
		if err != nil {
			t.Fatal(err)
		}
		conditions := []ruleedit.Condition{{Field: "ingressClasses", Value: "public"}, {Field: field, Value: value}}
		stored := ruleedit.Memory{Accepted: []ruleedit.Rule{{View: "public", Action: "keep", Conditions: conditions}, {Conditions: conditions}}}
		p.FormerKeys(stored.Accepted) // must not panic
		if _, next := p.InParts(policy.Facts{Claims: shopAndWiki()}).Edits(stored); len(next.Accepted) != 2 {
			t.Errorf("the accepted rules are %v, want the filters and one rule", next.Accepted)
		}
	})
}
