package fleet

import (
	"net/http"
	"strings"
	"sync"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/spokedns/spokedns/corednsconfig/install"
)

type roundTripper func(*http.Request) (*http.Response, error)

func (f roundTripper) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }

// The fake members cannot show this, because they add neither defaults nor managers.
func TestAnUnchangedReleaseNeedsFewRequests(t *testing.T) {
	f := newInstallFixture(t)
	w := desiredInstall(t, "west")
	f.mustInstall(w)

	var mu sync.Mutex
	var requests []string
	f.spoke.Config.Wrap(func(next http.RoundTripper) http.RoundTripper {
		return roundTripper(func(r *http.Request) (*http.Response, error) {
			mu.Lock()
			defer mu.Unlock()
			requests = append(requests, r.Method+" "+r.URL.Path)
			return next.RoundTrip(r)
		})
	})
	facts := f.step(w, install.Installed, install.DoNothing).Facts
	if all := strings.Join(requests, "\n"); len(requests) > 20 || strings.Contains(all, http.MethodPatch) {
		t.Errorf("want at most 20 requests for the 13 objects, and no dry run:\n%s", all)
	}

	holdsTenTimes := func() bool {
		for range 10 {
			if !facts.Hold(t.Context(), f.spoke.Config) {
				return false
			}
		}
		return true
	}
	if !holdsTenTimes() {
		t.Error("the quick checks report a change of an unchanged release")
	}
	f.setSecret("dns", "etcd-of-spokes", "second")
	if holdsTenTimes() {
		t.Error("the quick checks miss the change of a copied Secret")
	}

	for range 2 {
		facts = f.step(w, install.Installed, install.DoNothing).Facts
		if err := f.admin.CoreV1().Secrets(w.Namespace).Delete(t.Context(), "etcd", metav1.DeleteOptions{}); err != nil {
			t.Fatal(err)
		}
	}
	if holdsTenTimes() {
		t.Error("the quick checks miss the deletion of a copy that the last step has created")
	}
}
