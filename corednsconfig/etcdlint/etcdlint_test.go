package etcdlint_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/spokedns/spokedns/corednsconfig/etcdlint"
)

var layout = etcdlint.Layout{Path: "/skydns", Zones: []string{"example.org", "sub.example.org", "2.0.192.in-addr.arpa"}}

// clean returns the keys of a zone without findings, as the webhook and the central DNS write them.
func clean() []etcdlint.Key {
	const dir = "/skydns/org/example"
	return keys(
		dir+"/$", `{"host":"example.org","port":-1,"priority":-1,"targetstrip":1,"group":"example.org"}`,
		dir+"/dns/$", `{"host":"dns.example.org","port":-1,"priority":-1,"targetstrip":1,"group":"dns.example.org"}`,
		dir+"/dns/apex/$", `{"host":"example.org","port":-1,"priority":-1,"targetstrip":3,"group":"example.org"}`,
		dir+"/dns/ns/ns1", `{"host":"192.0.2.53","ttl":300,"group":"ns.dns.example.org"}`,
		dir+"/www/$a-0123456789", `{"host":"192.0.2.1","port":-1,"priority":-1,"ttl":60,"targetstrip":1,"group":"www.example.org"}`,
		dir+"/www/_owner-a/$txt-0123456789", `{"text":"heritage=external-dns","ttl":60,"targetstrip":1,"group":"_owner-a.www.example.org"}`,
		dir+"/www/$", `{"host":"www.example.org","port":-1,"priority":-1,"targetstrip":1,"group":"www.example.org"}`,
		dir+"/apps/_wildcard/$a-0123456789",
		`{"host":"192.0.2.1","port":-1,"priority":-1,"ttl":60,"targetstrip":1,"group":"_wildcard.apps.example.org"}`,
		dir+"/mail/$mx-0123456789",
		`{"host":"$mx.mx.example.org","port":-1,"priority":65536,"mail":true,"ttl":60,"targetstrip":1,"group":"mail.example.org"}`,
		dir+"/_sip/$srv-0123456789", `{"host":".","port":443,"priority":1,"weight":65536,"ttl":60,"group":"_sip.example.org"}`,
		dir+"/_sip/$fill-0123456789",
		`{"host":"_sip.example.org","port":-1,"priority":1,"weight":-7,"ttl":60,"targetstrip":1,"group":"_sip.example.org"}`,
		"/skydns/arpa/in-addr/192/0/2/$",
		`{"host":"2.0.192.in-addr.arpa","port":-1,"priority":-1,"targetstrip":1,"group":"2.0.192.in-addr.arpa"}`,
		"/skydns/arpa/in-addr/192/0/2/dns/apex/$",
		`{"host":"2.0.192.in-addr.arpa","port":-1,"priority":-1,"targetstrip":3,"group":"2.0.192.in-addr.arpa"}`,
		"/skydns/arpa/in-addr/192/0/2/dns/ns/ns1", `{"host":"192.0.2.53","ttl":300,"group":"ns.dns.2.0.192.in-addr.arpa"}`,
		"/skydns/arpa/in-addr/192/0/2/1", `{"host":"www.example.org","ttl":60}`,
		"/skydns/arpa/in-addr/192/0/2/1/_owner/$txt-0123456789",
		`{"text":"heritage=external-dns","ttl":60,"targetstrip":1,"group":"_owner.1.2.0.192.in-addr.arpa"}`,
	)
}

func keys(pairs ...string) (out []etcdlint.Key) {
	for pair := range slices.Chunk(pairs, 2) {
		out = append(out, etcdlint.Key{Name: pair[0], Value: []byte(pair[1])})
	}
	return out
}

func TestNoFindingsInOwnKeys(t *testing.T) {
	if found := etcdlint.Lint(layout, clean()); len(found) > 0 {
		t.Errorf("%d findings: %+v", len(found), found)
	}
}

func TestFindings(t *testing.T) {
	const dir = "/skydns/org/example"
	a := `{"host":"192.0.2.9","ttl":60,"group":"x"}`
	for _, tt := range []struct {
		name string
		keys []etcdlint.Key
		want []string // "code key"
	}{
		{name: "port as text", keys: keys(dir+"/x/1", `{"host":"192.0.2.9","port":"443"}`), want: []string{"malformed " + dir + "/x/1"}},
		{name: "not JSON", keys: keys(dir+"/x/1", `192.0.2.9`), want: []string{"malformed " + dir + "/x/1"}},
		{name: "TTL below 0", keys: keys(dir+"/x/1", `{"host":"192.0.2.9","ttl":-1}`), want: []string{"malformed " + dir + "/x/1"}},
		{name: "upper case", keys: keys(dir+"/Shop/1", a), want: []string{"upper-case " + dir + "/Shop/1"}},
		{name: "star", keys: keys(dir+"/apps/*", a), want: []string{"wildcard-label " + dir + "/apps/*"}},
		{name: "any", keys: keys(dir+"/any/1", a), want: []string{"wildcard-label " + dir + "/any/1"}},
		{name: "two slashes", keys: keys(dir+"//1", a), want: []string{"no-name " + dir + "//1"}},
		{name: "slash at the end", keys: keys(dir+"/x/", a), want: []string{"no-name " + dir + "/x/"}},
		{
			name: "long label",
			keys: keys(dir+"/"+strings.Repeat("x", 64), a),
			want: []string{"no-name " + dir + "/" + strings.Repeat("x", 64)},
		},
		{name: "other zone", keys: keys("/skydns/net/example/x", a), want: []string{"outside /skydns/net/example/x"}},
		{name: "other path", keys: keys("/elsewhere/x", a), want: []string{"outside /elsewhere/x"}},
		{
			name: "hidden",
			keys: keys(dir+"/x", a, dir+"/x/y", `{"host":"192.0.2.9","ttl":60,"group":"y.x.example.org"}`),
			want: []string{"hidden " + dir + "/x"},
		},
		{
			name: "PTR in a child",
			keys: keys("/skydns/arpa/in-addr/192/0/2/7/0badcafe", `{"host":"www.example.org","ttl":60,"targetstrip":1,"group":"x"}`),
			want: []string{"ptr-not-exact /skydns/arpa/in-addr/192/0/2/7/0badcafe"},
		},
		{
			name: "NS with a name",
			keys: keys(dir+"/dns/ns/2", `{"host":"ns.example.net","ttl":60,"group":"x"}`),
			want: []string{"ns-not-address " + dir + "/dns/ns/2"},
		},
		{
			name: "address and port",
			keys: keys(dir+"/x/1", `{"host":"192.0.2.9:443","ttl":60,"group":"x"}`),
			want: []string{"host " + dir + "/x/1"},
		},
		{
			name: "URL",
			keys: keys(dir+"/x/1", `{"host":"https://www.example.net","ttl":60,"group":"x"}`),
			want: []string{"host " + dir + "/x/1"},
		},
		{
			name: "invalid address",
			keys: keys(dir+"/x/1", `{"host":"192.0.2.256","ttl":60,"group":"x"}`),
			want: []string{"host " + dir + "/x/1"},
		},
		{
			name: "host and text",
			keys: keys(dir+"/x/1", `{"host":"192.0.2.9","text":"t","ttl":60,"group":"x"}`),
			want: []string{"host-and-text " + dir + "/x/1"},
		},
		{
			name: "alias and text",
			keys: keys(dir+"/x/1", `{"host":"lb.example.net","text":"t","ttl":60,"group":"x"}`),
			want: []string{"name-and-text " + dir + "/x/1"},
		},
		{name: "PTR and text", keys: keys("/skydns/arpa/in-addr/192/0/2/7", `{"host":"www.example.org","text":"t","ttl":60}`)},
		{name: "nothing", keys: keys(dir+"/x/1", `{}`), want: []string{"empty " + dir + "/x/1"}},
		{name: "no TTL", keys: keys(dir+"/x/1", `{"host":"192.0.2.9","group":"x"}`), want: []string{"no-ttl " + dir + "/x/1"}},
		{name: "lease", keys: []etcdlint.Key{{Name: dir + "/x/1", Value: []byte(a), Leased: true}}, want: []string{"leased " + dir + "/x/1"}},
		{
			name: "name below in the answer",
			keys: keys(
				dir+"/x/0badcafe", `{"host":"192.0.2.8","ttl":60,"targetstrip":1}`,
				dir+"/x/y/1badcafe", `{"host":"192.0.2.9","ttl":60,"targetstrip":1}`,
			),
			want: []string{"answers-below " + dir + "/x/0badcafe"},
		},
		{
			name: "alias beside an address",
			keys: keys(
				dir+"/x/1", `{"host":"lb.example.net","ttl":60,"targetstrip":1,"group":"x"}`, dir+"/x/2",
				`{"host":"192.0.2.9","ttl":60,"targetstrip":1,"group":"x"}`,
			),
			want: []string{"alias-beside-address " + dir + "/x/1"},
		},
		{
			name: "zone without its own keys",
			keys: keys(dir+"/sub/x/1", `{"host":"192.0.2.9","ttl":60,"targetstrip":1,"group":"x"}`),
			want: []string{
				"missing-apex " + dir + "/sub/dns/apex", "missing-ns " + dir + "/sub/dns/ns",
			},
		},
		{
			name: "zone with only a placeholder",
			keys: keys(
				dir+"/sub/$", `{"host":"sub.example.org","port":-1,"priority":-1,"targetstrip":1,"group":"sub.example.org"}`,
			),
			want: []string{"missing-ns " + dir + "/sub/dns/ns", "slow-apex " + dir + "/sub/dns/apex"},
		},
	} {
		t.Run(tt.name, func(t *testing.T) {
			var got []string
			for _, f := range etcdlint.Lint(layout, append(clean(), tt.keys...)) {
				got = append(got, string(f.Code)+" "+f.Key)
				if f.Effect == "" || f.Remedy == "" || f.Severity < etcdlint.Note {
					t.Errorf("%s is not explained: %+v", f.Code, f)
				}
			}
			if !slices.Equal(got, tt.want) {
				t.Errorf("found %q, want %q", got, tt.want)
			}
		})
	}
}

// TestLintProperties checks with random keys that findings do not depend on the order of calls, that each is about a
// key or a zone, and that they are sorted by severity.
func TestLintProperties(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		segment := rapid.OneOf(
			rapid.SampledFrom([]string{"", "$", "$a-0123456789", "*", "any", "dns", "apex", "ns", "arpa", "in-addr", "Up"}),
			rapid.StringMatching(`[a-z0-9]{1,3}`),
		)
		value := rapid.OneOf(
			rapid.SampledFrom(
				[]string{`{}`, `{`, `null`, `{"host":"192.0.2.1"}`, `{"host":"a.b","targetstrip":3}`, `{"text":"t"}`, `{"host":"x","port":-1}`},
			),
			rapid.String(),
		)
		drawn := map[string]etcdlint.Key{}
		for range rapid.IntRange(0, 12).Draw(t, "keys") {
			path := rapid.SampledFrom([]string{"/skydns/org/example/", "/skydns/arpa/in-addr/192/0/2/", "/skydns/", ""}).Draw(t, "path")
			name := path + strings.Join(rapid.SliceOfN(segment, 0, 4).Draw(t, "segments"), "/")
			drawn[name] = etcdlint.Key{Name: name, Value: []byte(value.Draw(t, "value")), Leased: rapid.Bool().Draw(t, "leased")}
		}
		var in []etcdlint.Key
		for _, k := range drawn {
			in = append(in, k)
		}
		slices.SortFunc(in, func(a, b etcdlint.Key) int { return strings.Compare(a.Name, b.Name) })
		first := etcdlint.Lint(layout, in)
		for i, f := range first {
			if i > 0 && f.Severity > first[i-1].Severity {
				t.Fatalf("%v comes after %v", f, first[i-1])
			}
			if _, known := drawn[f.Key]; !known && !strings.HasSuffix(f.Key, "/dns/apex") && !strings.HasSuffix(f.Key, "/dns/ns") {
				t.Fatalf("%v is not about an existing key", f)
			}
		}
		if again := etcdlint.Lint(layout, in); fmt.Sprint(first) != fmt.Sprint(again) {
			t.Fatalf("the second time it finds %v, before %v", again, first)
		}
	})
}

func FuzzLint(f *testing.F) {
	for _, k := range clean() {
		f.Add(k.Name, k.Value)
	}
	f.Add("/skydns", []byte(`{`))
	f.Add("", []byte(``))
	f.Fuzz(func(t *testing.T, name string, value []byte) {
		for _, found := range etcdlint.Lint(layout, append(clean(), etcdlint.Key{Name: name, Value: value})) {
			if found.Effect == "" || found.Remedy == "" {
				t.Fatalf("%q = %q: %+v", name, value, found)
			}
		}
	})
}

// many returns about n keys as the webhook writes them. One in a hundred is invalid.
func many(n int) []etcdlint.Key {
	out := clean()
	for i := len(out); i < n; i += 2 {
		name := fmt.Sprintf("host-%d.c%d.example.org", i, i%200)
		dir := fmt.Sprintf("/skydns/org/example/c%d/host-%d", i%200, i)
		port := "-1"
		if i%100 == 0 {
			port = `"443"`
		}
		out = append(out, keys(
			dir+"/$a-0123456789", fmt.Sprintf(
				`{"host":"10.%d.%d.%d","port":%s,"priority":-1,"ttl":60,"targetstrip":1,"group":%q}`, i>>16&255,
				i>>8&255, i&255, port, name,
			),
			dir+"/_owner-a/$txt-0123456789", fmt.Sprintf(
				`{"text":"heritage=external-dns,external-dns/owner=c%d","ttl":60,"targetstrip":1,"group":"_owner-a.%s"}`,
				i%200,
				name,
			),
		)...)
	}
	return out
}

func BenchmarkLint20000(b *testing.B) {
	all := many(20_000)
	b.ReportAllocs()
	for b.Loop() {
		if found := etcdlint.Lint(layout, all); len(found) < 50 {
			b.Fatalf("%d findings", len(found))
		}
	}
}
