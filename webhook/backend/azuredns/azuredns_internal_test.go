package azuredns

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"
	"unicode/utf8"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore/cloud"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/runtime"
	"github.com/google/go-cmp/cmp"
	"golang.org/x/time/rate"
	"pgregory.net/rapid"

	"github.com/spokedns/spokedns/internal/setting"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/clienttls"
)

// response returns a response as the SDK gets it. Its body needs no Close.
func response(status int, body string, header ...string) *http.Response {
	h := http.Header{}
	for i := 0; i < len(header); i += 2 {
		h.Set(header[i], header[i+1])
	}
	return &http.Response{StatusCode: status, Status: http.StatusText(status), Header: h, Body: io.NopCloser(strings.NewReader(body)),
		Request: &http.Request{URL: &url.URL{}}}
}

// apiError returns the SDK's error for a response.
func apiError(status int, body string, header ...string) error {
	resp := response(status, body, header...)
	defer resp.Body.Close()
	return runtime.NewResponseError(resp)
}

func TestErrorsHaveAKindAndAShortMessage(t *testing.T) {
	t.Parallel()
	// Resource Manager and the DNS services have different bodies for errors.
	arm := func(code, message string) string {
		return fmt.Sprintf(`{"error":{"code":%q,"message":%q}}`, code, message)
	}
	dns := func(code, message string) string { return fmt.Sprintf(`{"code":%q,"message":%q}`, code, message) }
	for _, c := range []struct {
		err     error
		kind    backend.Kind
		message string
	}{
		{apiError(400, dns("BadRequest", "The domain name 'x' is invalid.")), backend.Rejected,
			"400 BadRequest: The domain name 'x' is invalid."},
		{apiError(401, arm("ExpiredAuthenticationToken", "expired")), backend.Denied, "401 ExpiredAuthenticationToken: expired"},
		{apiError(403, arm("AuthorizationFailed", "no\r\nright")), backend.Denied, "403 AuthorizationFailed: no right"},
		{apiError(403, arm("RequestDisallowedByPolicy", "policy")), backend.Denied, "403 RequestDisallowedByPolicy: policy"},
		{apiError(404, arm("ParentResourceNotFound", "no zone")), backend.Rejected, "404 ParentResourceNotFound: no zone"},
		{apiError(408, ""), backend.Temporary, "408 "},
		{apiError(409, dns("Conflict", "The record could not be created because a CNAME record with the same name already exists in this zone.")),
			backend.Conflict,
			"409 Conflict: The record could not be created because a CNAME record with the same name already exists in this zone."},
		{apiError(409, dns("Conflict", "Another operation is pending for requested object. Operation group 'g' already has 1 operations like "+
			"'o' queued.")), backend.Temporary,
			"409 Conflict: Another operation is pending for requested object. Operation group 'g' already has 1 operations like 'o' queued."},
		{apiError(409, arm("AnotherOperationInProgress", "another")), backend.Temporary, "409 AnotherOperationInProgress: another"},
		{apiError(409, dns("Conflict", "You have reached or exceeded the maximum number of record resources in zone 'z'.")), backend.Rejected,
			"409 Conflict: You have reached or exceeded the maximum number of record resources in zone 'z'."},
		{apiError(409, arm("ScopeLocked", "a lock")), backend.Denied, "409 ScopeLocked: a lock"},
		{apiError(412, dns("PreconditionFailed", "etag")), backend.Conflict, "412 PreconditionFailed: etag"},
		{apiError(429, arm("TooManyRequests", "slow"), "Retry-After", "17"), backend.Temporary,
			"throttled: 429 TooManyRequests: slow (retry after 17s)"},
		{apiError(500, "<html>oops"), backend.Temporary, "500 "},
		{apiError(503, arm("ServiceUnavailable", "later")), backend.Temporary, "503 ServiceUnavailable: later"},
		{errors.New("connection reset by peer"), backend.Temporary, "connection reset by peer"},
		{context.DeadlineExceeded, backend.Temporary, "no answer within the timeout"},
		{&throttledError{90 * time.Second}, backend.Temporary, "throttled: the next request is allowed in 1m30s, which is after the timeout"},
	} {
		if got := kindOf(c.err); got != c.kind {
			t.Errorf("%.40v is %s, want %s", c.err, got, c.kind)
		}
		if got := explained(t.Context(), c.err).Error(); got != c.message {
			t.Errorf("the message is %q, want %q", got, c.message)
		}
	}
}

func TestRequestsStayWithinTheRateLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPace(Config{ReadsPerSecond: 25, WritesPerSecond: 10, Burst: 200})
		bucket := p.bucket("sub writes", "writes")
		var noBucket *rate.Limiter // only the throttling of a zone delays a request
		timeWrites := func(n int) time.Duration {
			began := time.Now()
			for range n {
				if err := p.wait(t.Context(), bucket, "zone writes"); err != nil {
					t.Fatal(err)
				}
			}
			return time.Since(began)
		}
		respondToWrite := func(status int, header, value string) {
			resp := response(status, "", header, value)
			defer resp.Body.Close()
			p.learn(resp, bucket, "zone writes", "writes")
		}

		if took := timeWrites(300); took != 10*time.Second {
			t.Errorf("300 writes took %s, want 200 at once and 100 in 10 s", took)
		}

		// The next write is allowed in 100 ms, which is after the deadline.
		ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
		defer cancel()
		var throttled *throttledError
		if err := p.wait(ctx, bucket, "zone writes"); !errors.As(err, &throttled) || ctx.Err() != nil {
			t.Errorf("got %v, want throttled at once", err)
		}

		// The service reports that other clients have used most of the quota.
		time.Sleep(time.Minute) // refills the bucket
		respondToWrite(200, "x-ms-ratelimit-remaining-subscription-resource-requests", "5")
		if took := timeWrites(25); took != 2*time.Second {
			t.Errorf("25 writes with 5 left took %s, want 2 s", took)
		}

		// A zone that was throttled waits, its reads and other zones do not.
		respondToWrite(429, "Retry-After", "30")
		began := time.Now()
		for zone, want := range map[string]time.Duration{"zone reads": 0, "other writes": 0, "zone writes": 30 * time.Second} {
			err := p.wait(t.Context(), noBucket, zone)
			// The order of the map is random, so the time is only known for the zone that waits.
			isWrongWait := want > 0 && time.Since(began) != want
			if err != nil || isWrongWait {
				t.Errorf("%s waited %s, %v; want %s", zone, time.Since(began), err, want)
			}
		}

		// An absurd wait does not keep the zone closed for years.
		respondToWrite(429, "Retry-After", "999999999")
		began = time.Now()
		if err := p.wait(t.Context(), noBucket, "zone writes"); err != nil || time.Since(began) != time.Hour {
			t.Errorf("the zone was closed for %s, %v; want an hour", time.Since(began), err)
		}
	})
}

// The path of a request shows its subscription, and its zone or list of zones. Both are returned in lower case.
func TestSubjects(t *testing.T) {
	t.Parallel()
	const group = "/subscriptions/S/resourceGroups/G/providers/Microsoft.Network/"
	for _, path := range []struct{ zone, rest string }{
		{"/subscriptions/S/providers/Microsoft.Network/dnszones", ""},
		{group + "dnsZones", ""},
		{group + "dnsZones/z.example", "/all"},
		{group + "dnsZones/z.example", "/A/www"},
		{group + "privateDnsZones/z", "/A/a.b.c"},
	} {
		subscription, zone := subscriptionAndZone(path.zone + path.rest)
		if want := strings.ToLower(strings.TrimPrefix(path.zone, "/")); subscription != "s" || zone != want {
			t.Errorf("%s is about %q in %q, want %q", path, zone, subscription, want)
		}
	}
	if subscription, zone := subscriptionAndZone("/"); subscription != "" || zone != "/" {
		t.Errorf("/ is about %q in %q", zone, subscription)
	}
}

func TestSplitTextIsJoinedUnchanged(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		const anyByteLength = -1
		v := strings.Repeat(rapid.StringN(0, 40, anyByteLength).Draw(t, "text"), rapid.IntRange(1, 30).Draw(t, "times"))
		if rapid.Bool().Draw(t, "quoted") {
			v = `"` + v + `"`
		}
		parts := splitText(v)
		for _, p := range parts {
			if len(p) > maxPart || !utf8.ValidString(p) {
				t.Fatalf("a string of %d bytes, valid %v", len(p), utf8.ValidString(p))
			}
		}
		if got := joinText(parts); got != v {
			t.Fatalf("got %q, want %q", got, v)
		}
	})
}

// A value such as that of an MX or SRV record is unchanged after it is split into its numbers and its host, and joined again.
func TestNumbers(t *testing.T) {
	t.Parallel()
	for v, want := range map[string]string{
		"10 mail.example.org": "10 mail.example.org", "0 .": "0 .", "10 60 5060 sip.example.org": "10 60 5060 sip.example.org",
		"1.2.3.4": "1.2.3.4", "5 10": "5 10",
	} {
		n, host := splitNumbers(v)
		if got := numbersAndHost(host, n...); got != want {
			t.Errorf("%q became %q", v, got)
		}
	}
	if got := numbersAndHost("", new(int32)); got != "0 ." {
		t.Errorf("the root is %q", got)
	}
}

func TestClouds(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		config                        Config
		name                          string
		endpoint, authority, audience string
		customAuthority               bool
	}{
		{
			config:    Config{},
			name:      publicCloud,
			endpoint:  "https://management.azure.com",
			authority: "https://login.microsoftonline.com/",
			audience:  "https://management.core.windows.net/",
		},
		{
			config:    Config{Cloud: "AzurePublicCloud"},
			name:      publicCloud,
			endpoint:  "https://management.azure.com",
			authority: "https://login.microsoftonline.com/",
			audience:  "https://management.core.windows.net/",
		},
		{
			config:    Config{Cloud: "AzureCloud"},
			name:      publicCloud,
			endpoint:  "https://management.azure.com",
			authority: "https://login.microsoftonline.com/",
			audience:  "https://management.core.windows.net/",
		},
		{
			config:    Config{Cloud: "AzureChina"},
			name:      chinaCloud,
			endpoint:  "https://management.chinacloudapi.cn",
			authority: "https://login.chinacloudapi.cn/",
			audience:  "https://management.core.chinacloudapi.cn/",
		},
		{
			config:    Config{Cloud: "AzureUSGovernment"},
			name:      governmentCloud,
			endpoint:  "https://management.usgovcloudapi.net",
			authority: "https://login.microsoftonline.us/",
			audience:  "https://management.core.usgovcloudapi.net/",
		},
		{
			config:    Config{Authority: "https://login.microsoftonline.us/"},
			name:      governmentCloud,
			endpoint:  "https://management.usgovcloudapi.net",
			authority: "https://login.microsoftonline.us/",
			audience:  "https://management.core.usgovcloudapi.net/",
		},
		{
			config:    Config{Endpoint: "https://arm.example"},
			name:      publicCloud,
			endpoint:  "https://arm.example",
			authority: "https://login.microsoftonline.com/",
			audience:  "https://management.core.windows.net/",
		},
		{
			config:          Config{Cloud: "custom", Endpoint: "https://arm.example", Authority: "https://id.example"},
			name:            customCloud,
			endpoint:        "https://arm.example",
			authority:       "https://id.example",
			audience:        "https://arm.example",
			customAuthority: true,
		},
		{
			config: Config{
				Cloud: "AZURESTACKCLOUD", Endpoint: "https://arm.example", Authority: "https://id.example", Audience: "https://a",
			},
			name:            customCloud,
			endpoint:        "https://arm.example",
			authority:       "https://id.example",
			audience:        "https://a",
			customAuthority: true,
		},
	} {
		h, err := c.config.cloudSettings()
		if err != nil {
			t.Fatal(err)
		}
		manager := h.configuration.Services[cloud.ResourceManager]
		got := []any{h.name, manager.Endpoint, h.configuration.ActiveDirectoryAuthorityHost, manager.Audience, h.customAuthority}
		if diff := cmp.Diff([]any{c.name, c.endpoint, c.authority, c.audience, c.customAuthority}, got); diff != "" {
			t.Errorf("%+v (-want +got):\n%s", c.config, diff)
		}
	}
}

// The method follows from the credentials that are present. Settings take precedence over the environment.
func TestMethodsOfAuthentication(t *testing.T) {
	t.Parallel()
	environment := func(names ...string) func(string) string {
		return func(name string) string {
			if slices.Contains(names, name) {
				return "value of " + name
			}
			return ""
		}
	}

	for _, c := range []struct {
		auth   Auth
		env    func(string) string
		method string
	}{
		{Auth{}, environment(), managedIdentity},
		{Auth{}, environment("AZURE_CLIENT_ID"), managedIdentity},
		{Auth{}, environment("AZURE_CLIENT_SECRET"), clientSecret},
		{Auth{}, environment("AZURE_CLIENT_CERTIFICATE_PATH"), clientCertificate},
		{Auth{}, environment("AZURE_FEDERATED_TOKEN_FILE"), workloadIdentity},
		{Auth{ManagedIdentityClientID: "x"}, environment("AZURE_FEDERATED_TOKEN_FILE"), managedIdentity},
		{Auth{ClientSecretFile: "x"}, environment("AZURE_FEDERATED_TOKEN_FILE"), clientSecret},
		{Auth{Method: workloadIdentity}, environment("AZURE_CLIENT_SECRET"), workloadIdentity},
	} {
		if got := (Config{Auth: c.auth}).fromEnvironment(c.env).Auth.method(); got != c.method {
			t.Errorf("%+v is %s, want %s", c.auth, got, c.method)
		}
	}

	full := Config{Auth: Auth{TenantID: "t", ClientID: "c", ClientSecret: "s", ClientCertificateFile: "f"}, Authority: "https://a"}
	all := environment("AZURE_TENANT_ID", "AZURE_CLIENT_ID", "AZURE_CLIENT_SECRET", "AZURE_CLIENT_CERTIFICATE_PATH",
		"AZURE_CLIENT_CERTIFICATE_PASSWORD", "AZURE_AUTHORITY_HOST")
	if got := full.fromEnvironment(all); got.Auth != full.Auth || got.Authority != full.Authority {
		t.Errorf("the environment changed settings: %+v", got)
	}
}

func TestMissingCredentialsAreNamed(t *testing.T) {
	t.Parallel()
	principal := Auth{TenantID: "11111111-1111-1111-1111-111111111111", ClientID: "c"}
	for _, c := range []struct {
		change  func(*Auth)
		message string
	}{
		{func(a *Auth) { a.Method, a.TenantID = clientSecret, "" }, "auth.tenantID: is missing (or AZURE_TENANT_ID); clientSecret needs it"},
		{func(a *Auth) { a.Method, a.ClientID = workloadIdentity, "" },
			"auth.clientID: is missing (or AZURE_CLIENT_ID); workloadIdentity needs it"},
		{func(a *Auth) { a.Method = clientSecret }, "auth.clientSecret: is missing"},
		{func(a *Auth) { a.Method = clientCertificate }, "auth.clientCertificateFile: is missing"},
		{func(a *Auth) { a.Method = workloadIdentity },
			"auth.tokenFile: is missing (or AZURE_FEDERATED_TOKEN_FILE); does the pod have the label"},
		{func(a *Auth) { a.ClientSecretFile = "/no/such/file" }, `auth.clientSecretFile: "/no/such/file": must be a readable file`},
		{func(a *Auth) { a.ClientCertificateFile = "/no/such/file" }, `auth.clientCertificateFile: "/no/such/file": must be a readable file`},
		{func(a *Auth) { a.ClientCertificateFile = "azuredns_internal_test.go" },
			`auth.clientCertificateFile: "azuredns_internal_test.go": must be a certificate and its key in PEM or PKCS #12`},
	} {
		auth := principal
		c.change(&auth)
		emptyEnvironment := func(string) string { return "" }
		_, err := open(Config{Subscriptions: []string{"s"}, Auth: auth}, nil, nil, nil, emptyEnvironment) // no transport, observer or log
		var e *setting.Error
		if !errors.As(err, &e) || !strings.Contains(err.Error(), c.message) {
			t.Errorf("got %v, want %q", err, c.message)
		}
	}

	for file, message := range map[string]string{"/no/such/file": "must be a readable file",
		"azuredns_internal_test.go": "must contain certificates in PEM"} {
		_, err := New(Config{Subscriptions: []string{"s"}, TLS: clienttls.Files{CAFile: file}}, nil, nil)
		if err == nil || !strings.Contains(err.Error(), message) {
			t.Errorf("tls.caFile %s: %v", file, err)
		}
	}
}
