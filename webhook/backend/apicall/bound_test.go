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

// fixedSize is a service whose responses have this many bytes.
type fixedSize int64

func (size fixedSize) RoundTrip(r *http.Request) (*http.Response, error) {
	return &http.Response{StatusCode: http.StatusOK, Body: io.NopCloser(io.LimitReader(zeros{}, int64(size))), Request: r}, nil
}

type zeros struct{}

func (zeros) Read(p []byte) (int, error) { return len(p), nil }

// One response can have 64 MiB. All responses with a context from Together can have half of the memory limit, here 256 MiB.
func TestSizeLimits(t *testing.T) {
	t.Setenv("GOMEMLIMIT", "512MiB")
	const mb = 1 << 20
	previousLimit := debug.SetMemoryLimit(512 * mb) // the runtime reads the variable only at its start
	defer debug.SetMemoryLimit(previousLimit)
	for name, c := range map[string]struct {
		ctx      context.Context
		pageSize int64
		readable int    // number of pages that are read without an error
		message  string // start of the error; "": none is expected
	}{
		"a long answer": {
			ctx:      t.Context(),
			pageSize: 1 << 40,
			readable: 0,
			message:  "the response of service.invalid is longer than 64 MiB: the URL must be",
		},
		"pages without end": {
			ctx:      apicall.Together(t.Context()),
			pageSize: 60 * mb,
			readable: 4,
			message:  "the pages of service.invalid are longer than 256 MiB together: the URL must be",
		},
		"independent responses": {ctx: t.Context(), pageSize: 60 * mb, readable: 10},
	} {
		t.Run(name, func(t *testing.T) {
			for page := range 10 {
				req, err := http.NewRequestWithContext(c.ctx, http.MethodGet, "https://service.invalid/", nil)
				if err != nil {
					t.Fatal(err)
				}
				resp, err := apicall.Client(apicall.Options{Base: fixedSize(c.pageSize)}).Do(req)
				if err != nil {
					t.Fatal(err)
				}
				_, err = io.Copy(io.Discard, resp.Body)
				_ = resp.Body.Close()
				if err != nil {
					if page != c.readable || c.message == "" || !strings.HasPrefix(err.Error(), c.message) {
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
