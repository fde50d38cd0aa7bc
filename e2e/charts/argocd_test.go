package charts_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	lua "github.com/yuin/gopher-lua"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"

	"github.com/spokedns/spokedns/e2e/stack"
)

// The checks run in Argo CD's interpreter, with only the base library.
func TestHealthChecksForArgoCD(t *testing.T) {
	text, err := os.ReadFile(filepath.Join(stack.Root(), "docs", "examples", "gitops", "argocd", "health.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	var patch corev1.ConfigMap
	if err := yaml.UnmarshalStrict(text, &patch); err != nil {
		t.Fatal(err)
	}

	state := lua.NewState(lua.Options{SkipOpenLibs: true})
	defer state.Close()
	lua.OpenBase(state)

	// A condition is observedGeneration/type/status/reason. The object has generation 2, so a condition with 1 is outdated.
	for _, c := range []struct{ kind, conditions, want string }{
		{"DNSZone", "", "Progressing"},
		{"DNSZone", "1/Ready/True/Serving", "Progressing"},
		{"DNSZone", "2/Ready/True/Serving 2/Accepted/True/Accepted 2/Degraded/False/AsWished", "Healthy"},
		{"DNSZone", "2/Ready/True/Serving 2/Degraded/True/PrimariesDiffer", "Degraded"},
		{"DNSZone", "2/Ready/False/NotServing 2/Degraded/True/ServersFailing", "Progressing"},
		{"DNSRecord", "2/Ready/False/ZoneNotFound", "Progressing"},
		{"DNSRecord", "2/Ready/False/Conflict", "Degraded"},
		{"DNSServer", "2/Ready/True/Usable 2/Controlled/False/MadeElsewhere", "Healthy"},
		{"DNSServer", "2/Ready/False/Denied", "Degraded"},
		{"DNSForwarding", "2/Ready/False/Progressing", "Progressing"},
		{"DNSForwarding", "2/Ready/True/SomeUnusable", "Healthy"},
		{"DNSForwarding", "2/Ready/False/SourceFailed", "Degraded"}, // it can last, and the sync would keep the correction waiting
		{"DNSForwarding", "2/Ready/False/Failures", "Degraded"},
		{"DNSForwarding", "2/Stalled/True/Halted", "Degraded"},
		{"DNSForwarding", "2/Accepted/False/BadSpec", "Degraded"},
	} {
		var conditions []string
		for condition := range strings.FieldsSeq(c.conditions) {
			fields := strings.Split(condition, "/")
			generation, typ, status, reason := fields[0], fields[1], fields[2], fields[3]
			table := fmt.Sprintf("{observedGeneration=%s, type=%q, status=%q, reason=%q}", generation, typ, status, reason)
			conditions = append(conditions, table)
		}
		object := fmt.Sprintf("obj = {kind=%q, metadata={generation=2}}\n", c.kind)
		if conditions != nil {
			object += "obj.status = {conditions={" + strings.Join(conditions, ",") + "}}\n"
		}

		state.SetTop(0) // empties Lua's stack
		if err := state.DoString(object + patch.Data["resource.customizations.health.dns.spokedns.io_"+c.kind]); err != nil {
			t.Fatal(err)
		}
		result := state.Get(-1) // the top of the stack
		if got := state.GetField(result, "status").String(); got != c.want {
			t.Errorf("%+v: %s", c, got)
		}
	}
}
