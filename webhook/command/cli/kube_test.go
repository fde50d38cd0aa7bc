package cli

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

// apiServer starts a fake API server that has only the routes that handle adds.
func apiServer(t *testing.T, handle func(mux *http.ServeMux)) (kubeconfig string) {
	t.Helper()
	mux := http.NewServeMux()
	mux.HandleFunc("/", func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(http.StatusNotFound)
		_, _ = io.WriteString(w, `{"kind":"Status","code":404,"message":"the server could not find the requested resource"}`)
	})
	handle(mux)
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	kubeconfig = filepath.Join(t.TempDir(), "kubeconfig")
	content := fmt.Sprintf(`{"apiVersion":"v1","kind":"Config","current-context":"c",
		"clusters":[{"name":"c","cluster":{"server":%q}}],"contexts":[{"name":"c","context":{"cluster":"c","user":"u"}}],
		"users":[{"name":"u","user":{"token":"t"}}]}`, server.URL)
	if err := os.WriteFile(kubeconfig, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return kubeconfig
}

func TestRefusedConfigurationIsAnEvent(t *testing.T) {
	t.Setenv("POD_NAME", "external-dns-0")
	t.Setenv("POD_NAMESPACE", "dns")
	type event struct {
		Type, Reason, Message string
		InvolvedObject        struct{ Kind, Namespace, Name string }
	}
	got := make(chan event, 10)
	kubeconfig := apiServer(t, func(mux *http.ServeMux) {
		mux.HandleFunc("POST /api/v1/namespaces/dns/events", func(w http.ResponseWriter, r *http.Request) {
			var e event
			if err := json.NewDecoder(r.Body).Decode(&e); err != nil {
				t.Error(err)
			}
			w.WriteHeader(http.StatusCreated)
			got <- e
		})
	})
	path := configFile(t, strings.Replace(hub("203.0.113.10"), "kubernetes: {enabled: false}\n", "", 1))
	r := start(t, "--config="+path, "--kubeconfig="+kubeconfig)
	replace(t, path, "views: []\n")
	eventually(t, "an Event is written", func() bool { return len(got) > 0 })
	message := "the webhook still uses its previous configuration: " + path + ":1:1: views: must contain at least one view"
	want := event{Type: "Warning", Reason: "ConfigurationRefused", Message: message}
	want.InvolvedObject.Kind = "Pod"
	want.InvolvedObject.Namespace = "dns"
	want.InvolvedObject.Name = "external-dns-0"
	if diff := cmp.Diff(want, <-got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
	if err := r.stop(t); err != nil {
		t.Errorf("the program exited with %v", err)
	}
}

// Without the permission to create Events, the webhook logs the error and continues. An invalid configuration causes the Event.
func TestEventsAreNotNeeded(t *testing.T) {
	t.Setenv("POD_NAME", "external-dns-0")
	t.Setenv("POD_NAMESPACE", "dns")
	kubeconfig := apiServer(t, func(mux *http.ServeMux) {
		mux.HandleFunc("POST /api/v1/namespaces/dns/events", func(w http.ResponseWriter, _ *http.Request) {
			http.Error(w, `events is forbidden`, http.StatusForbidden)
		})
	})
	path := configFile(t, strings.Replace(hub("203.0.113.10"), "kubernetes: {enabled: false}\n", "log: {level: debug}\n", 1))
	r := start(t, "--config="+path, "--kubeconfig="+kubeconfig)
	replace(t, path, "views: []\n")
	eventually(t, "the missing permission is logged", func() bool { return strings.Contains(r.log.String(), "events is forbidden") })
	if strings.Contains(r.log.String(), "panic") {
		t.Error("the webhook panicked")
	}
	if err := r.stop(t); err != nil {
		t.Errorf("the program exited with %v", err)
	}
}

// Until the API server has listed the objects, the webhook responds, reports why it is not ready, and publishes nothing.
func TestListensBeforeItIsReady(t *testing.T) {
	release := make(chan struct{})
	kubeconfig := apiServer(t, func(mux *http.ServeMux) {
		mux.HandleFunc("GET /apis/networking.k8s.io/v1", func(w http.ResponseWriter, r *http.Request) {
			select {
			case <-release:
			case <-r.Context().Done():
			}
			w.WriteHeader(http.StatusNotFound)
		})
	})
	r := start(t, "--zone=example.org", "--backend=memory", "--custom-ip=203.0.113.10", "--kubeconfig="+kubeconfig)
	if status, body := get(t, "http://"+r.operations+"/healthz"); status != http.StatusOK {
		t.Errorf("not alive: %d %s", status, body)
	}

	status, body := get(t, "http://"+r.operations+"/readyz")
	if status != http.StatusServiceUnavailable || !strings.Contains(body, "ingresses.networking.k8s.io: not read yet") {
		t.Errorf("readiness: %d %s", status, body)
	}
	if status, body := get(t, "http://"+r.protocol+"/"); status != http.StatusOK || body != `{"include":["example.org"]}` {
		t.Errorf("negotiation: %d %s", status, body)
	}
	if status, body := r.adjust(t); status != http.StatusServiceUnavailable {
		t.Errorf("adjust: %d %s, want 503: nothing may be decided yet", status, body)
	}

	close(release)
	eventually(t, "it is ready", func() bool {
		status, _ := get(t, "http://"+r.operations+"/readyz")
		return status == http.StatusOK
	})
	if err := r.stop(t); err != nil {
		t.Errorf("the program exited with %v", err)
	}
}

// A rule that reads another label makes the webhook list all objects again, and external-dns synchronizes at the same moment.
func TestAdjustWaitsForTheObjectsAfterAChangeOfRules(t *testing.T) {
	var lists atomic.Int32
	kubeconfig := apiServer(t, func(mux *http.ServeMux) {
		mux.HandleFunc("GET /apis/networking.k8s.io/v1", func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Type", "application/json")
			_, _ = io.WriteString(w, `{"resources":[{"name":"ingresses"}]}`)
		})
		mux.HandleFunc("GET /apis/networking.k8s.io/v1/ingresses", func(w http.ResponseWriter, r *http.Request) {
			w.Header().Set("Content-Type", "application/json")
			if r.URL.Query().Has("watch") {
				_ = http.NewResponseController(w).Flush()
				<-r.Context().Done()
				return
			}
			lists.Add(1)
			time.Sleep(300 * time.Millisecond)
			_, _ = io.WriteString(w, `{"metadata":{"resourceVersion":"1"},"items":[{
				"metadata":{"namespace":"shop","name":"front","labels":{"team":"a"}},"spec":{"rules":[{"host":"www.example.org"}]},
				"status":{"loadBalancer":{"ingress":[{"ip":"10.0.0.1"}]}}}]}`)
		})
	})
	before := strings.Replace(hub("203.0.113.10"), "kubernetes: {enabled: false}\n", "", 1)
	path := configFile(t, before)
	r := start(t, "--config="+path, "--kubeconfig="+kubeconfig)
	eventually(t, "it adjusts", func() bool {
		status, _ := r.adjust(t)
		return status == http.StatusOK
	})

	listsBefore := lists.Load()
	replace(t, path, strings.NewReplacer("{action:", "{match: {labels: {team: a}}, action:", "113.10", "113.11").Replace(before))
	eventually(t, "it lists again", func() bool { return lists.Load() > listsBefore })
	if status, body := r.adjust(t); status != http.StatusOK || !strings.Contains(body, "203.0.113.11") {
		t.Errorf("adjust: %d %s, want the address of the new rule", status, body)
	}
}
