package server

import (
	"errors"
	"net/http"
	"testing"
)

func TestOnlyAMissingPermissionForbidsEvents(t *testing.T) {
	const terminating = `{"kind":"Status","reason":"Forbidden","details":{"causes":[{"reason":"NamespaceTerminating"}]},"code":403}`
	if err := errorOfRefusedEvent(http.StatusForbidden, []byte(terminating)); err != nil {
		t.Errorf("a namespace that is being deleted: %v, want no error", err)
	}
	if err := errorOfRefusedEvent(http.StatusForbidden, []byte(`{"reason":"Forbidden"}`)); !errors.Is(err, errEventsForbidden) {
		t.Errorf("a missing permission: %v, want %v", err, errEventsForbidden)
	}
	if err := errorOfRefusedEvent(http.StatusBadGateway, []byte("<html>")); err == nil || errors.Is(err, errEventsForbidden) {
		t.Errorf("a failing proxy: %v, want another error", err)
	}
}
