package doctor

import "testing"

func TestOnlyWarningsAboutExplainedNamesAreRemoved(t *testing.T) {
	own := &report{explained: []viewHost{{host: "a"}, {"public", "b"}}}
	for _, tt := range []struct {
		line result
		want int
	}{
		{result{Status: warning, View: "public", Hosts: []string{"a", "b"}}, 0},
		{result{Status: warning, View: "internal", Hosts: []string{"a", "b"}}, 1},
		{result{Status: failed, View: "public", Hosts: []string{"a"}}, 1},
		{result{Status: warning, View: "public"}, 1}, // from an earlier release
	} {
		if got := own.withoutRepeated([]result{tt.line}); len(got) != tt.want {
			t.Errorf("%+v: got %d lines", tt, len(got))
		}
	}
}
