package confirm

import (
	"strings"
	"testing"

	"github.com/spokedns/spokedns/webhook/status"
)

func TestAYieldedNameIsNotAnnouncedAsDeleted(t *testing.T) {
	var out strings.Builder
	listing{Names: []status.Name{{View: "public", Host: "shop.example.org", Situation: status.Taken, Yielded: true}}}.print(&out)
	if text := out.String(); !strings.Contains(text, "will get this cluster's records") || strings.Contains(text, "deleted") {
		t.Errorf("got %q", text)
	}
}
