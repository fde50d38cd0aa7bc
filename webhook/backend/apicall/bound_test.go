package apicall_test

import (
	"context"
	"io"
	"net/http"
	"runtime/debug"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/webhook/backend/apicall"
)

// endless is a service whose responses have this many bytes.
type endless int64

func (e endless) RoundTrip(r *http.Request) (*http.Response, error) {
	return &http.Response{StatusCode: http.StatusOK, Body: io.NopCloser(io.LimitReader(zeros{}, int64(e))), Request: r}, nil
}

type zeros struct{}

func (zeros) Read(p []byte) (int, error) { return len(p), nil }

func TestSizeLimits(t *testing.T) {
	t.Setenv("GOMEMLIMIT", "512MiB")
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(512 << 20))
	const mb = 1 << 20
	for name, c := range map[string]struct {
		ctx     context.Context
		each    int64
		pages   int // that are read
		message string
	}{
		"a long answer": {
			ctx:     t.Context(),
			each:    1 << 40,
			pages:   0,
			message: "the response of service.invalid is longer than 64 MiB: the URL must be",
		},
		"pages without end": {
			ctx:     apicall.Together(t.Context()),
			each:    60 * mb,
			pages:   4,
			message: "the pages of service.invalid are longer than 256 MiB together: the URL must be",
		},
		"independent responses": {ctx: t.Context(), each: 60 * mb, pages: 10},
	} {
		t.Run(name, func(t *testing.T) {
			for page := range 10 {
				req, err := http.NewRequestWithContext(c.ctx, http.MethodGet, "https://service.invalid/", nil)
				if err != nil {
					t.Fatal(err)
				}
				resp, err := apicall.Client(apicall.Options{Base: endless(c.each)}).Do(req)
				if err != nil {
					t.Fatal(err)
				}
				_, err = io.Copy(io.Discard, resp.Body)
				_ = resp.Body.Close()
				if err != nil {
					if page != c.pages || c.message == "" || !strings.HasPrefix(err.Error(), c.message) {
						t.Errorf("page %d: %v", page, err)
					}
					return
				}
			}
			if c.message != "" {
				t.Error("all pages were read without an error")
			}
		})
	}
}
