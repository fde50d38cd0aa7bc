package externaldns

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"
)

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
		cluster := withAPIVersion(&rest.Config{Host: api.URL}, otherAPIVersions("")[0], func(string) { warned = true })
		client, err := Clients(cluster).GatewayClient()
		if err != nil {
			t.Fatal(err)
		}
		list, err := client.GatewayV1alpha2().TCPRoutes("").List(t.Context(), metav1.ListOptions{})
		if err != nil || len(list.Items) != 1 || warned != wantWarning {
			t.Errorf("%s: got %v (%v), and warned is %t, want one route and %t", served, list, err, warned, wantWarning)
		}
	}
}
