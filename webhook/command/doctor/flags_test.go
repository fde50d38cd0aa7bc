package doctor

import (
	"strings"
	"testing"
)

func TestDeliberateFlagsAreNoProblem(t *testing.T) {
	for _, c := range []struct {
		backend, flags string
		want           status
	}{
		{"memory: {}", "--policy=upsert-only", passed},
		{"memory: {}", "--policy=create-only", passed},
		{"chain: {provider: pihole}", "--policy=upsert-only --registry=txt", passed},
		{"memory: {}", "--policy=sync --registry=noop", warning},
		{"memory: {}", "--policy=sync --dry-run", warning},
	} {
		z := checkedZone(t, "backend: {"+c.backend+"}", "")
		z.settings.Flags = strings.Fields(c.flags + " --source=ingress")
		z.checkFlags(z.report)
		if got := linesOf(z.report, "flags"); got == "" || strings.Count(got, string(c.want)+": ") != len(z.Checks) {
			t.Errorf("%+v: got\n%s", c, got)
		}
	}
}
