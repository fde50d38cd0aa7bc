package externaldns_test

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"k8s.io/client-go/rest"

	"github.com/spokedns/spokedns/webhook/dryrun/externaldns"
)

// Every call of New in a process must return its own error, because plan --diff calls New several times.
func TestErrorOfAPIServerIsReturned(t *testing.T) {
	for _, c := range []struct {
		status int
		want   string
	}{
		{http.StatusUnauthorized, "provide credentials"},
		{http.StatusNotFound, "could not find the requested resource"},
	} {
		api := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(c.status) }))
		defer api.Close()
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		const latestRelease = ""
		flags := []string{"--provider=webhook", "--source=ingress", "--policy=sync"}
		_, err := externaldns.New(ctx, flags, latestRelease, &rest.Config{Host: api.URL}, nil)
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("got %v, want %q", err, c.want)
		}
	}
}

func TestAMissingPermissionEndsTheStart(t *testing.T) {
	api := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(http.StatusForbidden)
		fmt.Fprint(w, `{"kind": "Status", "apiVersion": "v1", "status": "Failure", "code": 403, "message": "ingresses is forbidden: \"a\""}`)
	}))
	defer api.Close()
	const latestRelease = ""
	flags := []string{"--provider=webhook", "--source=ingress", "--policy=sync"}
	_, err := externaldns.New(t.Context(), flags, latestRelease, &rest.Config{Host: api.URL}, nil)
	if err == nil || !strings.HasSuffix(err.Error(), `a permission is missing: ingresses is forbidden: "a"`) {
		t.Errorf("got %v", err)
	}
}
