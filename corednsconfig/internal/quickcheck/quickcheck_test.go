package quickcheck_test

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"k8s.io/client-go/rest"

	"github.com/spokedns/spokedns/corednsconfig/internal/quickcheck"
)

func TestOnlyTheSameVersionHolds(t *testing.T) {
	const object = `{"metadata": {"resourceVersion": "7"}}`
	for name, c := range map[string]struct {
		version string
		code    int
		body    string
		want    bool
	}{
		"unchanged":         {"7", http.StatusOK, object, true},
		"changed":           {"6", http.StatusOK, object, false},
		"deleted":           {"7", http.StatusNotFound, "", false},
		"still absent":      {quickcheck.Absent, http.StatusNotFound, "", true},
		"a new API":         {quickcheck.Absent, http.StatusOK, `{"resources": []}`, false},
		"forbidden":         {quickcheck.Absent, http.StatusForbidden, "", false},
		"a page of a proxy": {"7", http.StatusOK, "<html>", false},
	} {
		mux := http.NewServeMux()
		mux.HandleFunc("GET /prefix/api/v1/x", func(w http.ResponseWriter, _ *http.Request) {
			w.WriteHeader(c.code)
			fmt.Fprint(w, c.body)
		})
		server := httptest.NewServer(mux)
		cluster := &rest.Config{Host: server.URL + "/prefix"}
		facts := quickcheck.New(time.Minute)
		facts.AddVersion(quickcheck.Always, "/api/v1/x", c.version)
		if got := facts.Hold(t.Context(), cluster); got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
		server.Close()
		if facts.Hold(t.Context(), cluster) {
			t.Errorf("%s: the fact holds without a server", name)
		}
	}
}

func TestFactsAreTestedInTheirPeriods(t *testing.T) {
	facts, got := quickcheck.New(time.Minute), map[quickcheck.Period]int{}
	want := map[quickcheck.Period]int{quickcheck.Always: 29, quickcheck.Often: 9, quickcheck.Rarely: 2}
	for period := range want {
		facts.Add(period, func(context.Context, *rest.Config) bool {
			got[period]++
			return true
		})
	}
	for range 29 {
		facts.Hold(t.Context(), nil)
	}
	if !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
