package zonesource_test

import (
	"strings"
	"testing"

	"github.com/spokedns/spokedns/webhook/zonesource"
)

func withExpressions(requirements ...zonesource.Requirement) zonesource.From {
	return zonesource.From{Selector: zonesource.Selector{MatchExpressions: requirements}}
}

func TestSelects(t *testing.T) {
	labels := map[string]string{"team": "shop", "tier": "a"}
	for label, row := range map[string]struct {
		from zonesource.From
		want bool
	}{
		"everything":           {zonesource.From{}, true},
		"a namespace":          {zonesource.From{Namespaces: []string{"other", "dns"}}, true},
		"another namespace":    {zonesource.From{Namespaces: []string{"other"}}, false},
		"labels":               {*withLabels("team=shop", "tier=a"), true},
		"one label missing":    {*withLabels("team=shop", "stage=a"), false},
		"in":                   {withExpressions(zonesource.Requirement{Key: "tier", Operator: "In", Values: []string{"a", "b"}}), true},
		"in without label":     {withExpressions(zonesource.Requirement{Key: "stage", Operator: "In", Values: []string{"a"}}), false},
		"not in":               {withExpressions(zonesource.Requirement{Key: "tier", Operator: "NotIn", Values: []string{"a"}}), false},
		"not in without label": {withExpressions(zonesource.Requirement{Key: "stage", Operator: "NotIn", Values: []string{"a"}}), true},
		"exists":               {withExpressions(zonesource.Requirement{Key: "team", Operator: "Exists"}), true},
		"does not exist":       {withExpressions(zonesource.Requirement{Key: "team", Operator: "DoesNotExist"}), false},
		"only one of two expressions matches": {
			withExpressions(zonesource.Requirement{Key: "team", Operator: "Exists"}, zonesource.Requirement{Key: "stage", Operator: "Exists"}),
			false,
		},
		"an invalid operator": {withExpressions(zonesource.Requirement{Key: "team", Operator: "Matches"}), false},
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
		isOtherError := err != nil && !strings.Contains(err.Error(), want)
		if (err == nil) != (want == "") || isOtherError {
			t.Errorf("got %v, want %s", err, want)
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
