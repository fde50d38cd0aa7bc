package externaldns_test

import (
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"

	"github.com/spokedns/spokedns/webhook/dryrun/externaldns"
)

func TestNothingIsWrittenToTheCluster(t *testing.T) {
	requests := 0
	api := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		requests++
		if r.Method != http.MethodGet {
			t.Errorf("the API server received %s %s", r.Method, r.URL)
		}
		w.Header().Set("Content-Type", "application/json")
		_, _ = io.WriteString(w, `{"kind":"Service","apiVersion":"v1","metadata":{"name":"www"}}`)
	}))
	defer api.Close()

	cluster, err := externaldns.Clients(&rest.Config{Host: api.URL}).KubeClient()
	if err != nil {
		t.Fatal(err)
	}
	services := cluster.CoreV1().Services("shop")
	www, err := services.Get(t.Context(), "www", metav1.GetOptions{})
	if err != nil || requests != 1 {
		t.Fatalf("got %v after %d requests, want no error after one", err, requests)
	}

	www.Status.Conditions = []metav1.Condition{{Type: "Seen"}}
	if updated, err := services.UpdateStatus(t.Context(), www, metav1.UpdateOptions{}); err != nil || len(updated.Status.Conditions) != 1 {
		t.Errorf("the update returned %+v, %v; want the new status", updated, err)
	}
	if err := services.Delete(t.Context(), "www", metav1.DeleteOptions{}); err != nil {
		t.Error(err)
	}
}
