package listwatch_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"k8s.io/client-go/rest"

	"github.com/spokedns/spokedns/internal/listwatch"
)

const path = "/apis/g/v1/things"

type thing struct {
	Metadata struct{ Name string }
}

// newClient returns a Client of a server that calls answer for every request. Responses are JSON unless answer sets another type.
func newClient(t *testing.T, answer func(w http.ResponseWriter, query url.Values)) *listwatch.Client {
	t.Helper()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != path {
			t.Errorf("unexpected path %s", r.URL.Path)
		}
		w.Header().Set("Content-Type", "application/json")
		answer(w, r.URL.Query())
	}))
	t.Cleanup(server.Close)
	c, err := listwatch.New(&rest.Config{Host: server.URL, Timeout: time.Nanosecond}) // New must ignore this timeout
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// names returns a callback for List that collects the names of the objects.
func names(into *[]string) func(listwatch.Decode) error {
	return func(read listwatch.Decode) error {
		var one thing
		err := read(&one)
		*into = append(*into, one.Metadata.Name)
		return err
	}
}

func TestListReadsPageByPage(t *testing.T) {
	c := newClient(t, func(w http.ResponseWriter, query url.Values) {
		if query.Get("fieldSelector") != "a=b" || query.Get("limit") == "" {
			t.Errorf("unexpected query %v", query)
		}
		if query.Get("continue") == "" {
			fmt.Fprint(w, `{"kind":"List","metadata":{"resourceVersion":"7","continue":"more"},`+
				`"items":[{"metadata":{"name":"a"}},{"metadata":{"name":"b"}}]}`)
		} else {
			fmt.Fprint(w, `{"items":[{"metadata":{"name":"c"}}],"metadata":{"resourceVersion":"8"}}`)
		}
	})

	var got []string
	version, err := c.List(t.Context(), path, url.Values{"fieldSelector": {"a=b"}}, names(&got))
	if err != nil || version != "8" || !slices.Equal(got, []string{"a", "b", "c"}) {
		t.Errorf("read %v to version %q: %v", got, version, err)
	}
}

func TestIncompleteListIsAnError(t *testing.T) {
	for label, row := range map[string]struct {
		status                       int
		contentType, body, wantError string
	}{
		"truncated":      {200, "application/json", `{"metadata":{"resourceVersion":"7"},"items":[{"metadata":{"name":"a"}},`, "unexpected "},
		"no version":     {200, "application/json", `{"items":[]}`, "no resource version"},
		"no list":        {200, "application/json", `{"items":{}}`, "where a list of objects should begin"},
		"a portal":       {200, "text/html", `<html>log in</html>`, "answered with text/html: this is no API server"},
		"a refusal":      {403, "application/json", `{"kind":"Status","message":"things is forbidden","code":403}`, "things is forbidden"},
		"a bare refusal": {502, "text/plain", strings.Repeat("x", 1000), strings.Repeat("x", 200)},
		"an empty error": {404, "text/plain", ``, "Not Found"},
	} {
		t.Run(label, func(t *testing.T) {
			c := newClient(t, func(w http.ResponseWriter, _ url.Values) {
				w.Header().Set("Content-Type", row.contentType)
				w.WriteHeader(row.status)
				fmt.Fprint(w, row.body)
			})
			var got []string
			version, err := c.List(t.Context(), path, nil, names(&got))
			const maxErrorLength = 300
			hasShortError := err != nil && strings.Contains(err.Error(), row.wantError) && len(err.Error()) <= maxErrorLength
			if !hasShortError || version != "" {
				t.Errorf("version %q and error %v, want one with %q", version, err, row.wantError)
			}
			wantRefused := row.status != http.StatusOK
			if refused := listwatch.Refused(err, http.StatusBadRequest, row.status); refused != wantRefused {
				t.Errorf("refused with %d: %t", row.status, refused)
			}
		})
	}
}

func TestWatchDeliversChanges(t *testing.T) {
	for label, row := range map[string]struct {
		stream, version, wantError string
		events                     []string
	}{
		"changes": {
			stream: `{"type":"ADDED","object":{"metadata":{"name":"a","resourceVersion":"8"}}}
			{"type":"BOOKMARK","object":{"metadata":{"resourceVersion":"12"}}}
			{"type":"DELETED","object":{"metadata":{"name":"b","resourceVersion":"13"}}}`,
			version: "13",
			events:  []string{"ADDED a", "DELETED b"},
		},
		"too old": {
			stream:    `{"type":"ERROR","object":{"kind":"Status","code":410,"message":"too old resource version"}}`,
			version:   "7",
			wantError: "too old resource version",
		},
		"truncated": {
			stream:    `{"type":"ADDED","object":{"metadata":{"name":"a","resourceVersion":"8"}}}{"type":`,
			version:   "8",
			wantError: "read the stream of changes",
			events:    []string{"ADDED a"},
		},
		"no object": {
			stream:    `{}`,
			version:   "7",
			wantError: "read a change",
		},
	} {
		t.Run(label, func(t *testing.T) {
			c := newClient(t, func(w http.ResponseWriter, query url.Values) {
				if query.Get("watch") != "1" || query.Get("resourceVersion") != "7" {
					t.Errorf("unexpected query %v", query)
				}
				fmt.Fprint(w, row.stream)
			})

			var events []string
			opened := 0
			version, err := c.Watch(t.Context(), path, nil, "7", func() { opened++ }, func(kind string, read listwatch.Decode) {
				var one thing
				if err := read(&one); err != nil {
					t.Error(err)
				}
				events = append(events, kind+" "+one.Metadata.Name)
			})

			errorAsExpected := err == nil
			if row.wantError != "" {
				errorAsExpected = err != nil && strings.Contains(err.Error(), row.wantError)
			}
			if opened != 1 || version != row.version || !errorAsExpected {
				t.Errorf("opened %d times, version %q, error %v, want %q and %q", opened, version, err, row.version, row.wantError)
			}
			if diff := cmp.Diff(row.events, events); diff != "" {
				t.Error(diff)
			}
			wantGone := label == "too old"
			if gone := listwatch.Refused(err, http.StatusGone); gone != wantGone {
				t.Errorf("too old: %v", err)
			}
		})
	}
}

func TestGet(t *testing.T) {
	c := newClient(t, func(w http.ResponseWriter, _ url.Values) {
		_ = json.NewEncoder(w).Encode(map[string]any{"metadata": map[string]string{"name": "a"}})
	})
	var one thing
	if err := c.Get(t.Context(), path, &one); err != nil || one.Metadata.Name != "a" {
		t.Errorf("got %+v: %v", one, err)
	}
}

// step is the result of one List or Watch.
type step func(ctx context.Context, opened func()) (string, error)

// script returns the results of its steps one after the other, and repeats the last one.
type script struct {
	steps []step
	calls []string
	brief []bool // the argument of each call of Failed
}

func (s *script) next(ctx context.Context, call string, opened func()) (string, error) {
	s.calls = append(s.calls, call)
	current := min(len(s.calls), len(s.steps)) - 1
	return s.steps[current](ctx, opened)
}

func (s *script) following() listwatch.Following {
	return listwatch.Following{
		List: func(ctx context.Context) (string, error) { return s.next(ctx, "list", func() {}) },
		Watch: func(ctx context.Context, version string, opened func()) (string, error) {
			return s.next(ctx, "watch "+version, opened)
		},
		Failed: func(_ error, brief bool) { s.brief = append(s.brief, brief) },
	}
}

// Follow lists once, and then watches from the last version. A failure is brief if a successful watch ended less than Patience ago.
func TestFollow(t *testing.T) {
	listed := func(context.Context, func()) (string, error) { return "7", nil }
	fails := func(err error) step {
		return func(context.Context, func()) (string, error) { return "", err }
	}
	// watched is a watch that stays open for d, and then returns version and err.
	watched := func(d time.Duration, version string, err error) step {
		return func(ctx context.Context, opened func()) (string, error) {
			opened()
			listwatch.Wait(ctx, d)
			return version, err
		}
	}
	forever := watched(24*time.Hour, "", nil)
	errReset := errors.New("connection reset")
	failsAfterPatience := func(ctx context.Context, _ func()) (string, error) {
		listwatch.Wait(ctx, listwatch.Patience)
		return "9", errReset
	}

	for label, row := range map[string]struct {
		steps []step
		calls []string
		brief []bool
	}{
		"resumes at the last version": {
			steps: []step{listed, watched(time.Minute, "9", nil), watched(time.Minute, "12", errReset), forever},
			calls: []string{"list", "watch 7", "watch 9", "watch 12"},
			brief: []bool{true},
		},
		"lists again if the version is too old": {
			steps: []step{listed, fails(&listwatch.Refusal{Code: 410}), listed, forever},
			calls: []string{"list", "watch 7", "list", "watch 7"},
		},
		"lists again after a refusal": {
			steps: []step{listed, watched(time.Minute, "9", &listwatch.Refusal{Code: 403}), listed, forever},
			calls: []string{"list", "watch 7", "list", "watch 7"},
			brief: []bool{true},
		},
		"failures before the first watch are not brief": {
			steps: []step{fails(errReset), fails(errReset), listed, forever},
			calls: []string{"list", "list", "list", "watch 7"},
			brief: []bool{false, false},
		},
		"a watch that ends at once": {
			steps: []step{listed, watched(0, "7", nil), forever},
			calls: []string{"list", "watch 7", "watch 7"},
		},
		"a long outage is not brief": {
			steps: []step{listed, watched(time.Minute, "9", errReset), watched(0, "9", nil), failsAfterPatience, forever},
			calls: []string{"list", "watch 7", "watch 9", "watch 9", "watch 9"},
			brief: []bool{true, false},
		},
	} {
		t.Run(label, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
				defer cancel()
				s := &script{steps: row.steps}
				listwatch.Follow(ctx, s.following())
				if diff := cmp.Diff(row.calls, s.calls); diff != "" {
					t.Errorf("calls: %s", diff)
				}
				if diff := cmp.Diff(row.brief, s.brief); diff != "" {
					t.Errorf("failures: %s", diff)
				}
			})
		})
	}
}

// The delay between requests grows if the API server does not respond, or ends every watch immediately.
func TestFollowBacksOff(t *testing.T) {
	for label, answer := range map[string]step{
		"unreachable": func(context.Context, func()) (string, error) { return "", errors.New("refused") },
		"watches end at once": func(_ context.Context, opened func()) (string, error) {
			opened()
			return "7", nil
		},
	} {
		t.Run(label, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				ctx, cancel := context.WithTimeout(t.Context(), 10*time.Minute)
				defer cancel()
				s := &script{steps: []step{answer}}
				listwatch.Follow(ctx, s.following())
				if n := len(s.calls); n < 30 || n > 100 { // about one in 10 to 15 s, the longest backoff
					t.Errorf("%d calls in ten minutes", n)
				}
			})
		})
	}
}

// Get limits the size of a response that does not end.
func TestGetLimitsTheResponseSize(t *testing.T) {
	t.Parallel()
	c := newClient(t, func(w http.ResponseWriter, _ url.Values) {
		_, err := io.WriteString(w, `{"metadata":{"name":"`)
		part := strings.Repeat("x", 1<<20)
		for err == nil {
			_, err = io.WriteString(w, part)
		}
	})
	var into map[string]any
	if err := c.Get(t.Context(), path, &into); err == nil || !strings.Contains(err.Error(), "more than the 16 MiB") {
		t.Errorf("error %v", err)
	}
}
