package central_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/spokedns/spokedns/corednsconfig/etcdclient"
	"github.com/spokedns/spokedns/corednsconfig/etcdlint"
	"github.com/spokedns/spokedns/e2e/stack"
)

// Every zone of the lint cases has this valid key, for the name www. The parts of a key are the labels of its name in reverse order.
const validKey, validValue = "www/1", `{"host":"192.0.2.1","ttl":60,"targetstrip":1,"group":"www"}`

// lintCase is a zone with one fault. In values, queries and answers, {} stands for the zone's name.
type lintCase struct {
	code        etcdlint.Code     // the expected finding
	reverseZone string            // if empty, the zone is named after the code
	keys        map[string]string // below the zone's path
	lease       bool              // whether these keys expire after an hour
	outsideKeys map[string]string // with their full paths
	answers     map[string]string // by "name type"; the pseudo-type TTL asks for the TTL of the A record
}

func lintCases() []lintCase {
	return []lintCase{
		{
			code:    etcdlint.Malformed,
			keys:    map[string]string{"a/b/1": `{"host":"192.0.2.9","port":"443"}`},
			answers: map[string]string{"b.a.{} A": "SERVFAIL", "a.{} A": "SERVFAIL", "{} TXT": "SERVFAIL", "www.{} A": "www.{} A 192.0.2.1"},
		},
		{
			code:    etcdlint.UpperCase,
			keys:    map[string]string{"Shop/1": `{"host":"192.0.2.9","ttl":60}`},
			answers: map[string]string{"shop.{} A": "NXDOMAIN", "Shop.{} A": "NXDOMAIN"},
		},
		{
			code:    etcdlint.Wildcard,
			keys:    map[string]string{"apps/*": `{"host":"192.0.2.9","ttl":60}`},
			answers: map[string]string{"foo.apps.{} A": "NXDOMAIN", "any.{} A": "any.{} A 192.0.2.1 | any.{} A 192.0.2.9"},
		},
		{code: etcdlint.NoName, keys: map[string]string{"/x": `{"host":"192.0.2.9","ttl":60}`}, answers: map[string]string{"x.{} A": "NXDOMAIN"}},
		{
			code:    etcdlint.Hidden,
			keys:    map[string]string{"x": `{"host":"192.0.2.8","ttl":60}`, "x/y": `{"host":"192.0.2.9","ttl":60,"group":"y"}`},
			answers: map[string]string{"x.{} A": "x.{} A 192.0.2.9", "y.x.{} A": "y.x.{} A 192.0.2.9"},
		},
		{
			code:    etcdlint.NameServer,
			keys:    map[string]string{"dns/ns/2": `{"host":"ns.example.net","ttl":60,"group":"x"}`},
			answers: map[string]string{"{} NS": "SERVFAIL"},
		},
		{
			code:    etcdlint.Host,
			keys:    map[string]string{"x/1": `{"host":"192.0.2.9:443","ttl":60}`},
			answers: map[string]string{"x.{} A": "x.{} CNAME 192.0.2.9:443"},
		},
		{
			code:    etcdlint.HostAndText,
			keys:    map[string]string{"x/1": `{"host":"192.0.2.9","text":"note","ttl":60}`},
			answers: map[string]string{"x.{} TXT": "NODATA", "x.{} A": "x.{} A 192.0.2.9"},
		},
		{
			code: etcdlint.NameAndText,
			keys: map[string]string{
				"x/1":    `{"host":"www.{}","text":"note","ttl":60,"targetstrip":1}`,
				"_sip/1": `{"host":"www.{}","port":5060,"text":"note","ttl":60,"targetstrip":1}`,
			},
			answers: map[string]string{"x.{} A": "NODATA", "x.{} TXT": `x.{} TXT "note"`, "_sip.{} SRV": "NODATA"},
		},
		{
			code:    etcdlint.NoApex,
			keys:    map[string]string{"x/1": `{"host":"192.0.2.9","ttl":60,"targetstrip":1}`},
			answers: map[string]string{"{} A": "{} A 192.0.2.1 | {} A 192.0.2.9"},
		},
		{
			code:    etcdlint.SlowApex,
			keys:    map[string]string{"$": `{"host":"{}","port":-1,"priority":-1,"targetstrip":1,"group":"{}"}`},
			answers: map[string]string{"{} A": "NODATA"},
		},
		{
			code: etcdlint.Below,
			keys: map[string]string{
				"x/1":   `{"host":"192.0.2.8","ttl":60,"targetstrip":1}`,
				"x/y/1": `{"host":"192.0.2.9","ttl":60,"targetstrip":1}`,
			},
			answers: map[string]string{"x.{} A": "x.{} A 192.0.2.8 | x.{} A 192.0.2.9"},
		},
		{
			code: etcdlint.AliasBeside,
			keys: map[string]string{
				"x/1": `{"host":"www.{}","ttl":60,"targetstrip":1}`,
				"x/2": `{"host":"192.0.2.9","ttl":60,"targetstrip":1}`,
			},
			answers: map[string]string{"x.{} A": "www.{} A 192.0.2.1 | x.{} A 192.0.2.9 | x.{} CNAME www.{}"},
		},
		{
			code:    etcdlint.Leased,
			lease:   true,
			keys:    map[string]string{"x/1": `{"host":"192.0.2.9","ttl":86400}`},
			answers: map[string]string{"x.{} A": "x.{} A 192.0.2.9", "x.{} TTL": "at most 1h0m0s"},
		},
		{code: etcdlint.NoNameServer, keys: map[string]string{validKey: validValue}, answers: map[string]string{"{} NS": "NXDOMAIN"}},
		{code: etcdlint.Empty, keys: map[string]string{"x/1": `{ }`}, answers: map[string]string{"x.{} A": "NODATA"}},
		{code: etcdlint.NoTTL, keys: map[string]string{"x/1": `{"host":"192.0.2.9"}`}, answers: map[string]string{"x.{} TTL": "at least 5m0s"}},
		{
			code:        etcdlint.Pointer,
			reverseZone: "2.0.192.in-addr.arpa",
			keys: map[string]string{
				"1/0badcafe": `{"host":"www.example.org","ttl":60}`,
				"2":          `{"host":"www.example.org","ttl":60}`,
				"3":          `{"host":"www.example.org","text":"note","ttl":60}`,
			},
			answers: map[string]string{"1.{} PTR": "NXDOMAIN", "2.{} PTR": "2.{} PTR www.example.org", "3.{} PTR": "3.{} PTR www.example.org"},
		},
		{
			code:        etcdlint.Outside,
			outsideKeys: map[string]string{"/skydns/example/elsewhere/x/1": `{"host":"192.0.2.9","ttl":60}`},
			answers:     map[string]string{"x.elsewhere.example A": "REFUSED"},
		},
	}
}

// Each zone has one fault. The linter must find it, and CoreDNS's plain etcd plugin must answer as the finding describes.
func TestLintFindingsMatchCoreDNS(t *testing.T) {
	t.Parallel()
	s := stack.ForTest(t)
	e, err := s.Etcd(t.Context(), stack.EtcdConfig{NoSync: true})
	if err != nil {
		t.Fatal(err)
	}
	client, err := e.Client()
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	lease, err := client.Grant(t.Context(), 3600)
	if err != nil {
		t.Fatal(err)
	}

	for _, tt := range lintCases() {
		t.Run(string(tt.code), func(t *testing.T) {
			tt.writeKeys(t, client, lease.ID)
			tt.checkFinding(t, client)
			tt.checkAnswers(t, e)
		})
	}
}

func (tt lintCase) zone() string {
	if tt.reverseZone != "" {
		return tt.reverseZone
	}
	return "z-" + strings.ToLower(string(tt.code)) + ".example"
}

// zonePath returns the prefix of the zone's keys, such as /skydns/example/z-empty/.
func (tt lintCase) zonePath() string {
	labels := strings.Split(tt.zone(), ".")
	slices.Reverse(labels)
	return "/skydns/" + strings.Join(labels, "/") + "/"
}

func (tt lintCase) withZone(text string) string { return strings.ReplaceAll(text, "{}", tt.zone()) }

func (tt lintCase) writeKeys(t *testing.T, client *clientv3.Client, lease clientv3.LeaseID) {
	put := func(key, value string, opts ...clientv3.OpOption) {
		if _, err := client.Put(t.Context(), key, tt.withZone(value), opts...); err != nil {
			t.Fatal(err)
		}
	}
	var opts []clientv3.OpOption
	if tt.lease {
		opts = append(opts, clientv3.WithLease(lease))
	}

	put(tt.zonePath()+validKey, validValue)
	for key, value := range tt.keys {
		put(tt.zonePath()+key, value, opts...)
	}
	for key, value := range tt.outsideKeys {
		put(key, value)
	}
}

// checkFinding checks that the linter reports the fault. All cases share one etcd, so the finding must be about this zone, unless the
// fault is a key outside of it.
func (tt lintCase) checkFinding(t *testing.T, client *clientv3.Client) {
	all, _, err := etcdlint.Read(t.Context(), client, "/skydns")
	if err != nil {
		t.Fatal(err)
	}
	findings := etcdlint.Lint(etcdlint.Layout{Path: "/skydns", Zones: []string{tt.zone()}}, all)
	isExpected := func(f etcdlint.Finding) bool {
		keyMatches := strings.HasPrefix(f.Key, tt.zonePath()) || tt.code == etcdlint.Outside
		return f.Code == tt.code && keyMatches
	}
	if !slices.ContainsFunc(findings, isExpected) {
		t.Errorf("%s is not found", tt.code)
	}
}

// checkAnswers starts a CoreDNS for the zone, and queries it.
func (tt lintCase) checkAnswers(t *testing.T, e *stack.Etcd) {
	coreDNS, err := stack.ForTest(t).CoreDNS(t.Context(), stack.CoreDNSConfig{Zones: []string{tt.zone()}, Etcd: e})
	if err != nil {
		t.Fatal(err)
	}
	c := &centralDNS{T: t, addr: coreDNS.Addr}
	for query, want := range tt.answers {
		query, want = tt.withZone(query), tt.withZone(want)
		name, typ, _ := strings.Cut(query, " ")
		if typ == "TTL" {
			c.requireTTL(name, want)
		} else if got := answer(c.query(name, typ)); got != want {
			t.Errorf("%s is answered %s, want %s", query, got, want)
		}
	}
}

// requireTTL compares the TTL of the name's address with "at most …" or "at least …".
func (c *centralDNS) requireTTL(name, want string) {
	c.Helper()
	ttl, err := stack.QueryTTL(c.Context(), c.addr, name, "A")
	c.must(err)
	words := strings.Fields(want)
	bound, err := time.ParseDuration(words[len(words)-1])
	c.must(err)
	isTooLong := strings.HasPrefix(want, "at most") && ttl > bound
	isTooShort := strings.HasPrefix(want, "at least") && ttl < bound
	if isTooLong || isTooShort {
		c.Errorf("the TTL of %s is %s, want %s", name, ttl, want)
	}
}

// The command reads the keys in pages, as CoreDNS's user. A newly set up landscape has no findings.
func TestLintFindsOnlyInvalidKeys(t *testing.T) {
	t.Parallel()
	c := newStore(t)
	options := c.lintOptions()
	c.lintClean()

	c.putManyValidKeys()
	c.put("/skydns/example/lab/c1/bad/1", `{"ttl":"60"}`)                  // the TTL is a string
	c.put("/skydns/example/lab/c2/Bad/1", `{"host":"192.0.2.1","ttl":60}`) // the key has an upper-case letter

	var out bytes.Buffer
	start := time.Now()
	err := etcdlint.Run(t.Context(), options, &out)
	t.Logf("25,000 keys read and checked in %s", time.Since(start).Round(time.Millisecond))
	var found *etcdlint.Found
	failsWithTwoFindings := errors.As(err, &found) && found.Findings == 2 && etcdlint.ExitCode(err) == 1
	if !failsWithTwoFindings || !strings.Contains(out.String(), "2 errors, 0 warnings, 0 notes") {
		t.Errorf("%v:\n%s", err, &out)
	}

	out.Reset()
	options.Output = "json"
	err = etcdlint.Run(t.Context(), options, &out)
	var report etcdlint.Report
	jsonErr := json.Unmarshal(out.Bytes(), &report)
	reportMatches := len(report.Findings) == 2 && report.Keys >= 25_000 && report.Findings[0].Severity == etcdlint.Error
	if jsonErr != nil || err == nil || !reportMatches {
		t.Errorf("%v, %v:\n%s", err, jsonErr, &out)
	}
}

// putManyValidKeys writes 25,000 keys, which are more than two of the linter's pages.
func (c *centralDNS) putManyValidKeys() {
	c.Helper()
	letter := func(n int) string { return string(rune('a' + n)) }
	for batch := range 250 {
		var ops []clientv3.Op
		for i := range 100 {
			// Both counters are written as two letters, which makes each key unique.
			key := "/skydns/example/lab/c1/h" + letter(batch%26) + "/" + letter(batch/26) + "/n" + letter(i/26) + "/" + letter(i%26) + "/1"
			ops = append(ops, clientv3.OpPut(key, `{"host":"192.0.2.1","ttl":60,"group":"x"}`))
		}
		_, err := c.root.Txn(c.Context()).Then(ops...).Commit()
		c.must(err)
	}
}

// lintOptions returns the command's options for CoreDNS's user.
func (c *centralDNS) lintOptions() etcdlint.Options {
	c.Helper()
	password := filepath.Join(c.TempDir(), "password")
	c.must(os.WriteFile(password, []byte(coreDNSPassword+"\n"), 0o600))
	o := etcdlint.Options{Zones: slices.Clone(c.landscape.Zones), Fail: "note", Options: etcdclient.Options{
		Endpoints: []string{c.etcd.Endpoint}, Username: c.landscape.CoreDNSRole(), PasswordFile: password,
		CAFile: c.etcd.CAFile, CertFile: c.etcd.CertFile, KeyFile: c.etcd.KeyFile,
	}}
	for _, cluster := range c.landscape.Clusters {
		o.Zones = append(o.Zones, c.landscape.ZonesOf(cluster)...)
	}
	return o
}

// lintClean checks that the command finds nothing.
func (c *centralDNS) lintClean() {
	c.Helper()
	var out bytes.Buffer
	if err := etcdlint.Run(c.Context(), c.lintOptions(), &out); err != nil {
		c.Errorf("%v:\n%s", err, &out)
	}
}
