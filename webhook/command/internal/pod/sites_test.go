package pod

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"path"
	"strings"
	"testing"
	"time"

	"k8s.io/client-go/rest"

	"github.com/spokedns/spokedns/internal/listwatch"
	"github.com/spokedns/spokedns/ipcontroller/wanip"
)

func TestWarningsOfAnIPControllerNeedNoWebhook(t *testing.T) {
	cm, err := wanip.Encode(wanip.State{WrittenAt: time.Now(), Sequence: 1, Warnings: "a URL fails"})
	if err != nil {
		t.Fatal(err)
	}
	site, _ := json.Marshal(cm)
	const replica = `{"metadata": {"namespace": "dns"}, "spec": {"containers": [{"name": "ipcontroller", "args": ["--config-map=wan"]}]}}`
	items := map[string]string{"pods": replica + "," + replica, "configmaps": string(site)}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprintf(w, `{"metadata": {"resourceVersion": "1"}, "items": [%s]}`, items[path.Base(r.URL.Path)])
	}))
	defer server.Close()
	api, err := listwatch.New(&rest.Config{Host: server.URL})
	if err != nil {
		t.Fatal(err)
	}
	problems, found := LoneIPController(t.Context(), whyNoPod(t.Context(), api, ""))
	if !found || strings.Count(fmt.Sprint(problems), "ipcontroller reports: a URL fails") != 1 {
		t.Error(problems, found)
	}
	if _, found := LoneIPController(t.Context(), errors.New("no cluster")); found {
		t.Error("another error is hidden")
	}
}
