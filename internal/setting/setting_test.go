package setting_test

import (
	"errors"
	"fmt"
	"testing"

	"github.com/spokedns/spokedns/internal/setting"
)

func TestUnderPutsThePathInFront(t *testing.T) {
	server := &setting.Error{Field: "server", Value: "dns", Want: "must be host:port"}
	missing := &setting.Error{Want: "must be one of etcd, rfc2136"}
	item := &setting.Error{Field: "[2]", Value: "x", Want: "must be a host name"}
	for _, tt := range []struct {
		name string
		err  error
		want string
	}{
		{"a field", setting.Under("backend.rfc2136", server), `backend.rfc2136.server: "dns": must be host:port`},
		{"twice", setting.Under("views[0]", setting.Under("backend", server)),
			`views[0].backend.server: "dns": must be host:port`},
		{"no field", setting.Under("backend", missing), `backend: must be one of etcd, rfc2136`},
		{"an element", setting.Under("hosts", item), `hosts[2]: "x": must be a host name`},
		{"several", setting.Under("v", errors.Join(server, missing)),
			"v.server: \"dns\": must be host:port\nv: must be one of etcd, rfc2136"},
		{"another error", setting.Under("v", errors.New("broken")), "v: broken"},
	} {
		if got := tt.err.Error(); got != tt.want {
			t.Errorf("%s: got %q, want %q", tt.name, got, tt.want)
		}
	}
	if err := setting.Under("v", nil); err != nil {
		t.Errorf("got %v for nil, want nil", err)
	}
}

func TestErrorsShowNoSecret(t *testing.T) {
	for want, e := range map[string]*setting.Error{
		`a.password: "(redacted)": must be in base64`:           {Field: "a.password", Value: "hush", Want: "must be in base64"},
		`url: "https://(redacted)@example.org": must be a port`: {Field: "url", Value: "https://u:hush@example.org", Want: "must be a port"},
		`caFile: must be a readable file: open https://(redacted)@example.org: no`: {
			Field: "caFile", Want: "must be a readable file: open https://u:hush@example.org: no",
		},
		`url: "https://(redacted)@a password: (redacted)": must be https://a, with no password in it`: {
			Field: "url", Value: "https://u:hush@a password: hush", Want: "must be https://a, with no password in it",
		},
		`tsig.secretFile: "(redacted)": must exist`: {Field: "tsig.secretFile", Value: "aHVzaA==", Want: "must exist"},
		`must not contain @`:                        {Want: "must not contain @"},
	} {
		if got := e.Error(); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestUnderKeepsErrorsFindable(t *testing.T) {
	cause := errors.New("no such file")
	var e *setting.Error
	err := setting.Under("tsig", errors.Join(&setting.Error{Field: "name", Want: "is missing"}, fmt.Errorf("secretFile: %w", cause)))
	if !errors.As(err, &e) || e.Field != "tsig.name" {
		t.Errorf("found %+v", e)
	}
	if !errors.Is(err, cause) {
		t.Error("the cause got lost")
	}
}
