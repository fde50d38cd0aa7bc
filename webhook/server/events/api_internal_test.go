package events

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/util/validation"
	"k8s.io/client-go/rest"

	"github.com/spokedns/spokedns/internal/listwatch"
	"github.com/spokedns/spokedns/webhook/claim/watch"
	"github.com/spokedns/spokedns/webhook/server/refused"
)

func TestOnlyAMissingPermissionForbidsEvents(t *testing.T) {
	create := func(code int, answer string) error {
		api := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { http.Error(w, answer, code) }))
		defer api.Close()
		return Create(t.Context(), &rest.Config{Host: api.URL}, watch.Object{Namespace: "shop", Name: "www"}, Event{})
	}
	const terminating = `{"kind":"Status","reason":"Forbidden","details":{"causes":[{"reason":"NamespaceTerminating"}]},"code":403}`
	namespaces, now := refused.Namespaces{}, time.Now()
	if namespaces.Note("shop", create(http.StatusForbidden, terminating), now) || namespaces.Until("shop").Sub(now) >= time.Minute {
		t.Errorf("a namespace that is being deleted is reported, or waits until %s", namespaces.Until("shop"))
	}
	if err := create(http.StatusForbidden, `{"reason":"Forbidden"}`); !listwatch.Refused(err, http.StatusForbidden) {
		t.Errorf("a missing permission: %v, want status 403", err)
	}
	if err := create(http.StatusBadGateway, "<html>"); err == nil || listwatch.Refused(err, http.StatusForbidden) {
		t.Errorf("a failing proxy: %v, want another error", err)
	}
}

func TestAMessageIsPlainTextAndANameIsValid(t *testing.T) {
	object := watch.Object{Name: strings.Repeat("a", 229) + "-" + strings.Repeat("b", 23)}
	manifest := manifestOf(object, Event{Message: "a\x1b[2J\nb", ID: "x"}, time.Now())
	if got := manifest["message"]; got != "a [2J b" {
		t.Errorf("the message is %q", got)
	}
	metadata, _ := manifest["metadata"].(map[string]string)
	if errs := validation.IsDNS1123Subdomain(metadata["name"]); errs != nil {
		t.Errorf("the name %q is invalid: %q", metadata["name"], errs)
	}
}
