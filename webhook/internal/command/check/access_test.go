package check

import (
	"fmt"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/webhook/backend/gandi/ganditest"
)

func TestOnlyARefusalFailsTheAccessCheck(t *testing.T) {
	fake, err := ganditest.New(ganditest.Options{Domains: []string{"example.org"}, Token: "right"})
	if err != nil {
		t.Fatal(err)
	}
	defer fake.Close()
	untrusted := httptest.NewTLSServer(fake)
	defer untrusted.Close()
	for _, c := range []struct{ mode, endpoint, token, want string }{
		{"", fake.URL(), "personalAccessToken: wrong", "own targets\nerror: <nil>"},
		{"fail", fake.URL(), "personalAccessToken: right", "own targets\nerror: <nil>"},
		{"fail", fake.URL(), "personalAccessToken: wrong", "error: view public: gandi"},
		{"warn", fake.URL(), "personalAccessToken: wrong", "WARNING: view public: gandi"},
		{"fail", fake.URL(), "personalAccessTokenFile: " + t.TempDir() + "/token", "were not checked"},
		{"fail", untrusted.URL, "personalAccessToken: right", "were not checked"},
	} {
		t.Setenv("CHECK_ACCESS", c.mode)
		output, err := checked(t,
			fmt.Sprintf("views: [{name: public, zones: [example.org], backend: {gandi: {endpoint: %q, %s}}}]", c.endpoint, c.token))
		if got := fmt.Sprint(output, "error: ", err); !strings.Contains(got, c.want) || (err != nil) != strings.HasPrefix(c.want, "error") {
			t.Errorf("%+v: got\n%s", c, got)
		}
	}
}
