package route53_test

import (
	"encoding/pem"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/apicall/apicalltest"
	"github.com/spokedns/spokedns/webhook/backend/route53"
	"github.com/spokedns/spokedns/webhook/backend/route53/route53test"
)

// Two IAM roles. In a chain, the role hub is assumed first, and may then assume the role records.
const (
	hub     = "arn:aws:iam::111122223333:role/hub"
	records = "arn:aws:iam::444455556666:role/dns"
)

// written returns the path of a new file with this content.
func written(t *testing.T, content string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// withoutEnvironment hides the machine's configuration and its metadata service from the SDK.
func withoutEnvironment(t *testing.T) {
	t.Helper()
	empty := written(t, "")
	for name, value := range map[string]string{
		"AWS_CONFIG_FILE": empty, "AWS_SHARED_CREDENTIALS_FILE": empty, "AWS_EC2_METADATA_DISABLED": "true",
		"AWS_ACCESS_KEY_ID": "", "AWS_SECRET_ACCESS_KEY": "", "AWS_SESSION_TOKEN": "", "AWS_PROFILE": "", "AWS_REGION": "", "AWS_ROLE_ARN": "",
		"AWS_WEB_IDENTITY_TOKEN_FILE": "", "AWS_ENDPOINT_URL": "",
	} {
		t.Setenv(name, value)
	}
}

func TestWaysToAuthenticate(t *testing.T) {
	for _, c := range []struct {
		name   string
		change func(*testing.T, *route53.Config)
		want   string // the error's kind and a part of its message; empty: no error
	}{
		{"access key", func(*testing.T, *route53.Config) {}, ""},
		{"secret in a file", func(t *testing.T, c *route53.Config) {
			c.SecretKey = ""
			c.SecretFile = written(t, route53test.SecretAccessKey+"\n")
		}, ""},
		{"access key in the environment", func(t *testing.T, c *route53.Config) {
			t.Setenv("AWS_ACCESS_KEY_ID", c.AccessKeyID)
			t.Setenv("AWS_SECRET_ACCESS_KEY", c.SecretKey)
			c.AccessKeyID, c.SecretKey = "", ""
		}, ""},
		{"endpoint in the environment", func(t *testing.T, c *route53.Config) {
			t.Setenv("AWS_ENDPOINT_URL", c.Endpoint)
			c.Endpoint, c.STSEndpoint = "", ""
		}, ""},
		{"profile", func(t *testing.T, c *route53.Config) {
			t.Setenv("AWS_SHARED_CREDENTIALS_FILE",
				written(t, "[dns]\naws_access_key_id = "+c.AccessKeyID+"\naws_secret_access_key = "+c.SecretKey+"\n"))
			c.AccessKeyID = ""
			c.SecretKey = ""
			c.Profile = "dns"
		}, ""},
		{"web identity", func(t *testing.T, c *route53.Config) {
			c.AccessKeyID, c.SecretKey = "", ""
			c.WebIdentity = route53.WebIdentity{Role: hub, TokenFile: written(t, "a web identity")}
		}, ""},
		{"web identity of the pod", func(t *testing.T, c *route53.Config) {
			t.Setenv("AWS_ROLE_ARN", hub)
			t.Setenv("AWS_WEB_IDENTITY_TOKEN_FILE", written(t, "a web identity"))
			t.Setenv("AWS_ENDPOINT_URL", c.STSEndpoint)
			c.AccessKeyID, c.SecretKey = "", ""
		}, ""},
		{"chain of roles", func(t *testing.T, c *route53.Config) {
			c.AccessKeyID, c.SecretKey = "", ""
			c.WebIdentity = route53.WebIdentity{Role: hub, TokenFile: written(t, "a web identity")}
			c.Roles, c.ExternalID = []string{records}, "handshake"
		}, ""},
		{"roles from an access key", func(_ *testing.T, c *route53.Config) {
			c.Roles, c.ExternalID = []string{hub, records}, "handshake"
		}, ""},
		{"without the external id", func(_ *testing.T, c *route53.Config) { c.Roles = []string{hub, records} },
			"denied AccessDenied: User: " + hub + " is not authorized to perform: sts:AssumeRole on resource: " + records},
		{"wrong web identity", func(t *testing.T, c *route53.Config) {
			c.AccessKeyID, c.SecretKey = "", ""
			c.WebIdentity = route53.WebIdentity{Role: hub, TokenFile: written(t, "somebody else")}
			c.Attempts = 1 // a token may be so new that it is not known yet, so the SDK would retry
		}, "denied InvalidIdentityToken"},
		{"no token file", func(t *testing.T, c *route53.Config) {
			c.AccessKeyID, c.SecretKey = "", ""
			c.WebIdentity = route53.WebIdentity{Role: hub, TokenFile: filepath.Join(t.TempDir(), "none")}
		}, "denied no such file"},
		{"no secret file", func(t *testing.T, c *route53.Config) {
			c.SecretKey = ""
			c.SecretFile = filepath.Join(t.TempDir(), "none")
		}, "denied read the secret of access key"},
		{"wrong key", func(_ *testing.T, c *route53.Config) { c.AccessKeyID = "AKIDNOBODY" },
			"denied InvalidClientTokenId: The security token included in the request is invalid. (no such access key)"},
		{"wrong secret", func(_ *testing.T, c *route53.Config) { c.SecretKey = "wrong" }, "denied SignatureDoesNotMatch"},
		{"no credentials", func(_ *testing.T, c *route53.Config) { c.AccessKeyID, c.SecretKey = "", "" }, "denied "},
		{"connection refused", func(t *testing.T, c *route53.Config) { c.Endpoint, c.Attempts = "http://"+apicalltest.ClosedPort(t), 1 },
			"temporary connection refused"},
		{"not trusted", func(t *testing.T, c *route53.Config) {
			s := httptest.NewTLSServer(http.NotFoundHandler())
			t.Cleanup(s.Close)
			c.Endpoint, c.Attempts = s.URL, 1
		}, "denied certificate"},
		{"garbage", func(t *testing.T, c *route53.Config) {
			s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write([]byte("<html>welcome")) }))
			t.Cleanup(s.Close)
			c.Endpoint, c.Attempts = s.URL, 1
		}, "temporary "},
	} {
		t.Run(strings.ReplaceAll(c.name, " ", "-"), func(t *testing.T) {
			withoutEnvironment(t)
			s := route53test.New(route53test.Options{}.WithQuota())
			defer s.Close()
			s.AddZone(route53test.Zone{Name: "zone.example"})
			s.AddRole(hub, "", "arn:aws:iam::"+route53test.Account+":user/administrator")
			s.AddRole(records, "handshake", hub)
			s.AddToken("a web identity", hub)
			config := settings(s)
			c.change(t, &config)
			b := open(t, config)
			_, err := b.List(t.Context(), "zone.example")
			kind, text, _ := strings.Cut(c.want, " ")
			isWantedError := err != nil && backend.KindOf(err).String() == kind && strings.Contains(err.Error(), text)
			switch {
			case c.want == "" && err != nil:
				t.Errorf("got %v", err)
			case c.want != "" && !isWantedError:
				t.Errorf("got %s %v, want %s", backend.KindOf(err), err, c.want)
			}
		})
	}
}

// Kubernetes replaces the mounted file of a Secret while the webhook runs.
func TestCorrectedFilesAreReadAgain(t *testing.T) {
	s := route53test.New(route53test.Options{}.WithQuota())
	defer s.Close()
	s.AddZone(route53test.Zone{Name: "zone.example"})
	front := httptest.NewTLSServer(s)
	defer front.Close()
	authority := string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: front.Certificate().Raw}))
	profile := func(secret string) string {
		return "[dns]\naws_access_key_id = " + route53test.AccessKeyID + "\naws_secret_access_key = " + secret + "\n"
	}

	for _, c := range []struct {
		name                 string
		change               func(t *testing.T, c *route53.Config, path string)
		opened, wrong, right string // contents of the file
		message              string
	}{
		{
			name:    "secret",
			change:  func(_ *testing.T, c *route53.Config, path string) { c.SecretKey, c.SecretFile = "", path },
			opened:  route53test.SecretAccessKey,
			wrong:   "former",
			right:   route53test.SecretAccessKey,
			message: "SignatureDoesNotMatch",
		},
		{
			name: "profile",
			change: func(t *testing.T, c *route53.Config, path string) {
				t.Setenv("AWS_SHARED_CREDENTIALS_FILE", path)
				c.AccessKeyID = ""
				c.SecretKey = ""
				c.Profile = "dns"
			},
			opened:  profile("former"),
			wrong:   "",
			right:   profile(route53test.SecretAccessKey),
			message: "profile: \"dns\": must be a profile",
		},
		{
			name: "authorities",
			change: func(t *testing.T, c *route53.Config, path string) {
				t.Setenv("AWS_CA_BUNDLE", path)
				c.Endpoint = front.URL
			},
			opened:  authority,
			wrong:   "none",
			right:   authority,
			message: "read the configuration for AWS: ",
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			withoutEnvironment(t)
			path := written(t, c.opened)
			config := settings(s)
			c.change(t, &config, path)
			b := open(t, config)
			_, _ = b.List(t.Context(), "zone.example") // makes the backend use the first content, valid or not
			for _, content := range []string{c.wrong, c.right} {
				if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
					t.Fatal(err)
				}
				_, err := b.List(t.Context(), "zone.example")
				if content == c.right && err != nil {
					t.Errorf("error after the file was corrected: %v", err)
				}
				isDenied := err != nil && backend.KindOf(err) == backend.Denied && strings.Contains(err.Error(), c.message)
				if content == c.wrong && !isDenied {
					t.Errorf("got %v, want it denied: %s", err, c.message)
				}
			}
		})
	}
}

func TestExpiredCredentials(t *testing.T) {
	t.Parallel()
	s, b, _, _ := start(t, route53test.Options{}, func(c *route53.Config) { c.Roles = []string{hub} })
	s.AddRole(hub, "", "*")
	list(t, b)
	s.Expire()
	_, err := b.List(t.Context(), "zone.example")
	if backend.KindOf(err) != backend.Denied ||
		!strings.Contains(err.Error(), "ExpiredToken: The security token included in the request is expired (the credentials have expired") {
		t.Errorf("list: %v", err)
	}
	err = b.Apply(t.Context(), "zone.example", hosts(2, "192.0.2.1"))
	if errs := backend.Errors(err); len(errs) != 4 || errs[0].Kind != backend.Denied { // two hosts with their ownership records
		t.Errorf("apply: %v", err)
	}
}
