package externaldns

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"
)

// The linked external-dns requests TCPRoutes in v1alpha2, but the latest release reads v1. So the client gets v1 if the cluster serves it,
// and otherwise v1alpha2 with a warning.
func TestTCPRoutesAreReadInTheServedVersion(t *testing.T) {
	for served, wantWarning := range map[string]bool{gatewayGroup + "/v1": false, gatewayGroup + "/v1alpha2": true} {
		paths := http.NewServeMux()
		paths.HandleFunc("/apis/"+served+"/tcproutes", func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Type", "application/json")
			fmt.Fprintf(w, `{"apiVersion": %q, "kind": "TCPRouteList", "items": [{"metadata": {"name": "db"}}]}`, served)
		})
		api := httptest.NewServer(paths)
		t.Cleanup(api.Close)

		warned := false
		const latestRelease = ""
		tcpRoutes := otherAPIVersions(latestRelease)[0]
		cluster := withAPIVersion(&rest.Config{Host: api.URL}, tcpRoutes, func(string) { warned = true })
		client, err := Clients(cluster).GatewayClient()
		if err != nil {
			t.Fatal(err)
		}
		list, err := client.GatewayV1alpha2().TCPRoutes("").List(t.Context(), metav1.ListOptions{})
		if err != nil || len(list.Items) != 1 {
			t.Errorf("%s: got %v (%v), want one route", served, list, err)
		}
		if warned != wantWarning {
			t.Errorf("%s: warned is %t, want %t", served, warned, wantWarning)
		}
	}
}
