package install_test

import (
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/spokedns/spokedns/corednsconfig/install"
)

func place() install.Place {
	return install.Place{
		ClusterName:       "spoke-1",
		ClusterNamespace:  "project",
		Environment:       "live",
		ProviderName:      "landscape",
		ProviderNamespace: "dns",
	}
}

func TestValues(t *testing.T) {
	for name, c := range map[string]struct{ raw, want string }{
		"nothing": {``, `{}`},
		"null":    {`null`, `{}`},
		"all": {`{"a": "<cluster.name>.<cluster.namespace>.<environment>.<provider.name>.<provider.namespace>"}`,
			`{"a": "spoke-1.project.live.landscape.dns"}`},
		"twice":         {`{"a": "<cluster.name>-<cluster.name>"}`, `{"a": "spoke-1-spoke-1"}`},
		"in lists":      {`{"a": ["x", "<cluster.name>", ["<environment>"]]}`, `{"a": ["x", "spoke-1", ["live"]]}`},
		"in objects":    {`{"a": {"b": {"c": "<cluster.name>"}}}`, `{"a": {"b": {"c": "spoke-1"}}}`},
		"keys stay":     {`{"<cluster.name>": "x"}`, `{"<cluster.name>": "x"}`},
		"not strings":   {`{"a": 1, "b": true, "c": null, "d": 0.5}`, `{"a": 1, "b": true, "c": null, "d": 0.5}`},
		"whole numbers": {`{"a": 9007199254740993}`, `{"a": 9007199254740993}`}, // too precise for a float64
		"not placeholders": {`{"a": "1 < 2 > 1", "b": "<>", "c": "<1>", "d": "< cluster.name >"}`,
			`{"a": "1 < 2 > 1", "b": "<>", "c": "<1>", "d": "< cluster.name >"}`},
		"templates": {`{"a": "{{.Name}}.<cluster.name>"}`, `{"a": "{{.Name}}.spoke-1"}`},
	} {
		t.Run(name, func(t *testing.T) {
			got, err := install.Values([]byte(c.raw), place())
			if err != nil {
				t.Fatal(err)
			}
			text, err := json.Marshal(got)
			if err != nil {
				t.Fatal(err)
			}
			var have, want any
			if json.Unmarshal(text, &have) != nil || json.Unmarshal([]byte(c.want), &want) != nil {
				t.Fatal("no JSON")
			}
			if diff := cmp.Diff(want, have); diff != "" {
				t.Errorf("-want +got\n%s", diff)
			}
		})
	}
}

func TestInvalidValues(t *testing.T) {
	complete := place()
	for name, c := range map[string]struct {
		raw   string
		place install.Place
		want  []string
	}{
		"unknown": {`{"a": {"b": ["x", "<cluster.nam>"]}}`, complete,
			[]string{"values.a.b[1]: <cluster.nam> is no placeholder", "<cluster.name>, <cluster.namespace>"}},
		"two":  {`{"a": "<x>", "b": "<y>"}`, complete, []string{"values.a: <x>", "values.b: <y>"}},
		"case": {`{"a": "<Cluster.Name>"}`, complete, []string{"<Cluster.Name> is no placeholder"}},
		"no value in the cluster": {`{"a": "<cluster.namespace>"}`, install.Place{ClusterName: "local"},
			[]string{"values.a: placeholder <cluster.namespace> has no value in this cluster"}},
		"not a DNS name": {`{"a": "<cluster.name>"}`, install.Place{ClusterName: "a\nb: c"},
			[]string{"values.a: placeholder <cluster.name>", `"a\nb: c"`, "as in a domain name"}},
		"upper case": {`{"a": "<cluster.name>"}`, install.Place{ClusterName: "Spoke"}, []string{`"Spoke"`}},
		"placeholder as value": {`{"a": "<cluster.name>"}`, install.Place{ClusterName: "<environment>", Environment: "live"},
			[]string{"as in a domain name"}},
		"a list":      {`[1]`, complete, []string{"values: must be an object"}},
		"a text":      {`"x"`, complete, []string{"values: must be an object"}},
		"two objects": {`{} {}`, complete, []string{"nothing after it"}},
		"no JSON":     {`{`, complete, []string{"values: must be an object"}},
		"too large":   {`{"a": 1e999}`, complete, []string{"values.a: 1e999"}},
		"empty value": {`{"a": "<environment>"}`, install.Place{}, []string{"has no value"}},
	} {
		t.Run(name, func(t *testing.T) {
			got, err := install.Values([]byte(c.raw), c.place)
			if err == nil {
				t.Fatalf("accepted: %v", got)
			}
			var wrong *install.ValuesError
			if !errors.As(err, &wrong) {
				t.Errorf("%v is a %T", err, err)
			}
			for _, want := range c.want {
				if !strings.Contains(err.Error(), want) {
					t.Errorf("%q lacks %q", err, want)
				}
			}
		})
	}
}

// tree generates values without placeholders.
func tree() *rapid.Generator[map[string]any] {
	word := rapid.StringMatching(`[a-z]{1,4}`)
	leaf := rapid.OneOf(
		rapid.Map(rapid.StringMatching(`[ -;=?-~]{0,12}`), func(s string) any { return s }), // printable ASCII without < and >
		rapid.Map(rapid.Int64(), func(n int64) any { return n }),
		rapid.Map(rapid.Bool(), func(b bool) any { return b }),
	)
	list := rapid.Map(rapid.SliceOfN(leaf, 0, 3), func(l []any) any { return l })
	object := rapid.Map(rapid.MapOfN(word, leaf, 0, 3), func(m map[string]any) any { return m })
	return rapid.MapOfN(word, rapid.OneOf(leaf, list, object), 0, 5)
}

// TestValuesChangeNothingElse checks that values without placeholders are not changed.
func TestValuesChangeNothingElse(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		before := tree().Draw(t, "values")
		raw, err := json.Marshal(before)
		if err != nil {
			t.Fatal(err)
		}
		after, err := install.Values(raw, place())
		if err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(before, after); diff != "" {
			t.Fatalf("-before +after\n%s", diff)
		}
	})
}

// FuzzValues checks that the structure of the values is not changed, and only strings are replaced.
func FuzzValues(f *testing.F) {
	f.Add([]byte(`{"a": "<cluster.name>", "b": ["<environment>", 1]}`), "spoke-1", "live")
	f.Add([]byte(" "), "0", "")
	f.Add([]byte(`{"<cluster.name>": {"x": "<provider.name>"}}`), "a.b", "")
	f.Add([]byte(`{"a": "\u003ccluster.name\u003e"}`), `"}, "b": "`, "x")
	f.Fuzz(func(t *testing.T, raw []byte, cluster, environment string) {
		p := install.Place{ClusterName: cluster, ClusterNamespace: "n", Environment: environment, ProviderName: "p", ProviderNamespace: "q"}
		after, err := install.Values(raw, p)
		if err != nil || strings.TrimSpace(string(raw)) == "" { // there are no values
			return
		}
		var before map[string]any
		if json.NewDecoder(strings.NewReader(string(raw))).Decode(&before) != nil {
			t.Fatalf("invalid JSON was accepted: %q", raw)
		}
		checkSameShape(t, before, after, "values")
	})
}

func checkSameShape(t *testing.T, before, after any, path string) {
	t.Helper()
	switch b := before.(type) {
	case map[string]any:
		a, ok := after.(map[string]any)
		if !ok || !slices.Equal(slices.Sorted(maps.Keys(a)), slices.Sorted(maps.Keys(b))) {
			t.Fatalf("%s: %v became %v", path, before, after)
		}
		for key := range b {
			checkSameShape(t, b[key], a[key], path+"."+key)
		}
	case []any:
		a, ok := after.([]any)
		if !ok || len(a) != len(b) {
			t.Fatalf("%s: %v became %v", path, before, after)
		}
		for i := range b {
			checkSameShape(t, b[i], a[i], path)
		}
	case string:
		a, ok := after.(string)
		changedWithoutPlaceholder := !strings.Contains(b, "<") && a != b
		if !ok || changedWithoutPlaceholder {
			t.Fatalf("%s: %q became %v", path, b, after)
		}
	case bool, nil:
		if before != after {
			t.Fatalf("%s: %v became %v", path, before, after)
		}
	}
}
