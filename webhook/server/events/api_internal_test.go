package events

import (
	"errors"
	"net/http"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/spokedns/spokedns/webhook/claim/watch"
)

func TestOnlyAMissingPermissionForbidsEvents(t *testing.T) {
	const terminating = `{"kind":"Status","reason":"Forbidden","details":{"causes":[{"reason":"NamespaceTerminating"}]},"code":403}`
	if err := errorOfRefusedEvent(http.StatusForbidden, []byte(terminating)); err != nil {
		t.Errorf("a namespace that is being deleted: %v, want no error", err)
	}
	if err := errorOfRefusedEvent(http.StatusForbidden, []byte(`{"reason":"Forbidden"}`)); !errors.Is(err, ErrForbidden) {
		t.Errorf("a missing permission: %v, want %v", err, ErrForbidden)
	}
	if err := errorOfRefusedEvent(http.StatusBadGateway, []byte("<html>")); err == nil || errors.Is(err, ErrForbidden) {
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
