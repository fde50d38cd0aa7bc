package zonesource_test

import (
	"strings"
	"testing"

	"github.com/spokedns/spokedns/webhook/claim/zonesource"
)

func withExpressions(requirements ...zonesource.Requirement) zonesource.From {
	return zonesource.From{Selector: zonesource.Selector{MatchExpressions: requirements}}
}

func TestSelects(t *testing.T) {
	const selected, ignored = true, false
	labels := map[string]string{"team": "shop", "tier": "a"}
	for label, row := range map[string]struct {
		from zonesource.From
		want bool
	}{
		"everything":           {zonesource.From{}, selected},
		"a namespace":          {zonesource.From{Namespaces: []string{"other", "dns"}}, selected},
		"another namespace":    {zonesource.From{Namespaces: []string{"other"}}, ignored},
		"labels":               {*withLabels("team=shop", "tier=a"), selected},
		"one label missing":    {*withLabels("team=shop", "stage=a"), ignored},
		"in":                   {withExpressions(zonesource.Requirement{Key: "tier", Operator: "In", Values: []string{"a", "b"}}), selected},
		"in without label":     {withExpressions(zonesource.Requirement{Key: "stage", Operator: "In", Values: []string{"a"}}), ignored},
		"not in":               {withExpressions(zonesource.Requirement{Key: "tier", Operator: "NotIn", Values: []string{"a"}}), ignored},
		"not in without label": {withExpressions(zonesource.Requirement{Key: "stage", Operator: "NotIn", Values: []string{"a"}}), selected},
		"exists":               {withExpressions(zonesource.Requirement{Key: "team", Operator: "Exists"}), selected},
		"does not exist":       {withExpressions(zonesource.Requirement{Key: "team", Operator: "DoesNotExist"}), ignored},
		"only one of two expressions matches": {
			withExpressions(zonesource.Requirement{Key: "team", Operator: "Exists"}, zonesource.Requirement{Key: "stage", Operator: "Exists"}),
			ignored,
		},
		"an invalid operator": {withExpressions(zonesource.Requirement{Key: "team", Operator: "Matches"}), ignored},
	} {
		if got := row.from.Selects("dns", labels); got != row.want {
			t.Errorf("%s: selected %t, want %t", label, got, row.want)
		}
	}
}

func TestFromValidate(t *testing.T) {
	for want, from := range map[string]zonesource.From{
		"": withExpressions(zonesource.Requirement{Key: "example.org/team", Operator: "In", Values: []string{"a", ""}}),
		`namespaces[1]: "Not One": must be the name of a namespace`: {
			Namespaces: []string{"dns", "Not One"},
		},
		`selector.matchLabels.a b: "a b": must be the key of a label`: *withLabels("a b=c"),
		`selector.matchLabels.a: "b c": must be the value of a label`: *withLabels("a=b c"),
		`selector.matchExpressions[0].operator: "in": must be In, NotIn, Exists or DoesNotExist`: withExpressions(
			zonesource.Requirement{Key: "a", Operator: "in"},
		),
		`selector.matchExpressions[0].key: must be the key of a label`: withExpressions(
			zonesource.Requirement{Operator: "Exists"},
		),
		`selector.matchExpressions[0].values: must have at least one value with operator NotIn`: withExpressions(
			zonesource.Requirement{Key: "a", Operator: "NotIn"},
		),
		`selector.matchExpressions[0].values: "x, y": must be empty with operator DoesNotExist`: withExpressions(
			zonesource.Requirement{Key: "a", Operator: "DoesNotExist", Values: []string{"x", "y"}},
		),
		`selector.matchExpressions[0].values[1]: "-": must be the value of a label: at most 63 letters, digits`: withExpressions(
			zonesource.Requirement{Key: "a", Operator: "In", Values: []string{"x", "-"}},
		),
	} {
		err := from.Validate()
		switch {
		case want == "":
			if err != nil {
				t.Errorf("unexpected error: %v", err)
			}
		case err == nil || !strings.Contains(err.Error(), want):
			t.Errorf("got the error %v, want %q", err, want)
		}
	}
}

func TestFromReadsAsASentence(t *testing.T) {
	from := withLabels("team=shop", "a=b")
	from.Selector.MatchExpressions = []zonesource.Requirement{
		{Key: "tier", Operator: "In", Values: []string{"x", "y"}},
		{Key: "z", Operator: "Exists"},
	}
	from.Namespaces = []string{"dns", "net"}
	if got, want := from.String(), "DNSZones with a=b and team=shop and tier In (x, y) and z Exists in dns, net"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	if got := new(zonesource.From).String(); got != "every DNSZone" {
		t.Errorf("got %s", got)
	}
}
