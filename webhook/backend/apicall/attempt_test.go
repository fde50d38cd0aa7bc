package apicall_test

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/iotest"
	"testing/synctest"
	"time"

	"github.com/spokedns/spokedns/webhook/backend/apicall"
)

type roundTripper func(*http.Request) (*http.Response, error)

func (f roundTripper) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }

func respond(r *http.Request, body io.Reader) (*http.Response, error) {
	return &http.Response{StatusCode: http.StatusOK, Body: io.NopCloser(body), Request: r}, nil
}

// stalled is a body that sends nothing until its request ends.
type stalled struct{ *http.Request }

func (s stalled) Read([]byte) (int, error) {
	<-s.Context().Done()
	return 0, s.Context().Err()
}

// fetch returns the body of the last response, and whether the request was repeated.
func fetch(ctx context.Context, o apicall.Options) (body string, isRepeated bool, err error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "https://service.invalid/", nil)
	if err != nil {
		return "", false, err
	}
	resp, err := apicall.Client(o).Do(req)
	if err != nil {
		return "", false, err
	}
	defer resp.Body.Close()
	content, err := io.ReadAll(resp.Body)
	return string(content), apicall.Repeated(resp), err
}

func TestAttemptsWithoutACompleteResponse(t *testing.T) {
	for name, c := range map[string]struct {
		fault      roundTripper
		message    string
		isRepeated bool
	}{
		"no response": {func(r *http.Request) (*http.Response, error) {
			_, err := stalled{r}.Read(nil)
			return nil, err
		}, `Get "https://service.invalid/": no answer within 2s`, true},
		"a stalled body": {
			func(r *http.Request) (*http.Response, error) { return respond(r, stalled{r}) }, "the answer was not complete within 2s", true,
		},
		"a body that is cut off": {
			func(r *http.Request) (*http.Response, error) {
				return respond(r, iotest.ErrReader(io.ErrUnexpectedEOF))
			}, "unexpected EOF", true,
		},
		"a body without end": {
			func(r *http.Request) (*http.Response, error) { return respond(r, zeros{}) }, "the response of service.invalid is longer", false,
		},
		"an untrusted certificate": {func(*http.Request) (*http.Response, error) {
			return nil, &tls.CertificateVerificationError{Err: errors.New("unknown authority")}
		}, `Get "https://service.invalid/": tls: failed to verify certificate`, false},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				o := apicall.Options{Base: c.fault, Timeout: 2 * time.Second}
				if _, _, err := fetch(t.Context(), o); err == nil || !strings.HasPrefix(err.Error(), c.message) || apicall.Ended(err) {
					t.Errorf("a lasting fault: got %v, want %q", err, c.message)
				}

				attempts := 0
				o.Base = roundTripper(func(r *http.Request) (*http.Response, error) {
					if attempts++; attempts == 1 {
						return c.fault(r)
					}
					return respond(r, strings.NewReader("answer"))
				})
				if body, isRepeated, err := fetch(t.Context(), o); isRepeated != c.isRepeated || (body == "answer") != c.isRepeated {
					t.Errorf("one fault: got %.20q, %v after %d attempts", body, err, attempts)
				}
			})
		})
	}
}

// A caller's transport around the client's one would otherwise add its token to the request for the other server.
func TestTheTransportFollowsRedirects(t *testing.T) {
	moved := roundTripper(func(r *http.Request) (*http.Response, error) {
		resp, err := respond(r, http.NoBody)
		if r.URL.Host == "service.invalid" {
			resp.StatusCode, resp.Header = http.StatusFound, http.Header{"Location": {"https://other.invalid/"}}
		} else if r.Header.Get("Authorization") != "" {
			t.Error("the other server got the token")
		}
		return resp, err
	})
	req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "https://service.invalid/", nil)
	if err != nil {
		t.Fatal(err)
	}
	req.Header.Set("Authorization", "token")
	resp, err := apicall.Client(apicall.Options{Base: moved}).Transport.RoundTrip(req)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		t.Errorf("got %d, want the response of the other server", resp.StatusCode)
	}

	refuse := func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	if status, err := send(t.Context(), t, apicall.Options{Base: moved, CheckRedirect: refuse}); status != http.StatusFound {
		t.Errorf("with CheckRedirect: got %d, %v; want the redirect", status, err)
	}
}
