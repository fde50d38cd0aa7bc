package check

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/webhook/backend/gandi/ganditest"
	"github.com/spokedns/spokedns/webhook/config"
)

func TestOnlyARefusalFailsTheAccessCheck(t *testing.T) {
	fake, err := ganditest.New(ganditest.Options{Domains: []string{"example.org"}, Token: "right"}.WithQuota())
	if err != nil {
		t.Fatal(err)
	}
	defer fake.Close()
	untrusted := httptest.NewTLSServer(fake)
	defer untrusted.Close()

	const configuration = `
views:
  - name: public
    zones: [example.org]
    backend:
      gandi: {endpoint: %q, %s}
`
	const nothingReported = "The configuration is valid.\nerror: <nil>"

	// want is a part of the output, which is followed by "error: " and the error.
	for _, c := range []struct{ mode, endpoint, token, want string }{
		{mode: "", endpoint: fake.URL(), token: "personalAccessToken: wrong", want: "are published: public\nerror: <nil>"},
		{mode: "fail", endpoint: fake.URL(), token: "personalAccessToken: right", want: nothingReported},
		{mode: "fail", endpoint: fake.URL(), token: "personalAccessToken: wrong", want: "error: view public: gandi"},
		{mode: "warn", endpoint: fake.URL(), token: "personalAccessToken: wrong", want: "WARNING: view public: gandi"},
		{mode: "fail", endpoint: fake.URL(), token: "personalAccessTokenFile: " + t.TempDir() + "/token", want: "were not checked"},
		{mode: "fail", endpoint: untrusted.URL, token: "personalAccessToken: right", want: "were not checked"},
	} {
		t.Setenv("CHECK_ACCESS", c.mode)
		output, err := checked(t, fmt.Sprintf(configuration, c.endpoint, c.token))
		got := fmt.Sprint(output, "error: ", err)
		wantError := strings.HasPrefix(c.want, "error")
		if gotError := err != nil; gotError != wantError {
			t.Errorf("%+v: got the error %v", c, err)
		}
		if !strings.Contains(got, c.want) {
			t.Errorf("%+v: got\n%s", c, got)
		}
	}
}

func TestUncheckedCredentialsAreReportedWithTheCause(t *testing.T) {
	t.Setenv("CHECK_ACCESS", "fail")
	untrusted := httptest.NewTLSServer(http.NotFoundHandler())
	defer untrusted.Close()
	missingFile := t.TempDir() + "/token"

	for settings, cause := range map[string]string{
		fmt.Sprintf("gandi: {endpoint: %q, personalAccessToken: right}", untrusted.URL):               "x509: ",
		fmt.Sprintf("gandi: {endpoint: %q, personalAccessTokenFile: %s}", untrusted.URL, missingFile): missingFile,
		fmt.Sprintf("rfc2136: {servers: [%q]}", untrusted.Listener.Addr()):                            "no key, password or token",
	} {
		output, err := checked(t, "views: [{name: public, zones: [example.org], backend: {"+settings+"}}]")
		_, reported, _ := strings.Cut(output, "The credentials of view public were not checked: ")
		if err != nil || !strings.Contains(reported, cause) {
			t.Errorf("%s: want the cause %q, got the error %v and\n%s", settings, cause, err, output)
		}
	}
}

func TestTheJobReadsAllZonesAndReportsUnownedHosts(t *testing.T) {
	fake, err := ganditest.New(ganditest.Options{Domains: []string{"example.org", "example.net"}, Token: "right"}.WithQuota())
	if err != nil {
		t.Fatal(err)
	}
	defer fake.Close()
	for _, name := range []string{"home", "owned", "printer"} {
		fake.Put("example.org", ganditest.Record{Name: name, Type: "A", TTL: 300, Values: []string{"203.0.113.10"}})
	}
	fake.Put("example.org", ganditest.Record{
		Name: "a-owned", Type: "TXT", TTL: 300, Values: []string{`"heritage=external-dns,external-dns/owner=default"`},
	})
	const configuration = `
views:
  - name: public
    zones: [example.org, %s]
    backend: {gandi: {endpoint: %q, personalAccessToken: right}}
    rules: [{match: {hosts: [home.example.org, owned.example.org, new.example.org]}, action: rewrite, target: a, evenWithoutObject: true}]
targets: {a: {static: [203.0.113.10]}}
`
	t.Setenv("CHECK_ACCESS", "fail")
	t.Setenv("RELEASE_COMMAND", "in-pod")
	output, err := checked(t, fmt.Sprintf(configuration, "example.net", fake.URL()))
	const want = "updated: home.example.org. To let external-dns manage them, run `in-pod takeover`"
	if err != nil || !strings.Contains(output, want) {
		t.Errorf("got %v and %q, want %q", err, output, want)
	}
	output, err = checked(t, fmt.Sprintf(configuration, "exmaple.net", fake.URL()))
	if err == nil || !strings.Contains(err.Error(), "exmaple.net") || strings.Contains(output, "valid") {
		t.Errorf("with a misspelled zone, got %v and %q", err, output)
	}
}

func TestTheApexNeedsAPrefixBeforeItsTakeover(t *testing.T) {
	v := config.View{}
	v.Zones = []string{"example.org"}
	for _, c := range []struct{ prefix, host, want string }{
		{"", "example.org", "manage them, set external-dns's --txt-prefix"},
		{"k8s.", "example.org", "manage them, set external-dns's --txt-prefix"},
		{"k8s.", "www.example.org", "manage them, run"},
		{"_owner-%{record_type}.", "example.org", "manage them, run"},
	} {
		f := &config.File{Options: config.Defaults()}
		f.ExternalDNS.TXTPrefix = c.prefix
		var got strings.Builder
		warnOfUnowned(f, v, []string{c.host}, &got)
		if !strings.Contains(got.String(), c.want) {
			t.Errorf("%+v: got %s", c, &got)
		}
	}
}
