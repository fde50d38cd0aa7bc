package commandline

import "testing"

func TestOnlyAnotherChecksumIsForAnotherPod(t *testing.T) {
	for _, c := range []struct {
		own, content string
		want         bool
	}{
		{own: "abc", content: "views: []\n# checksum/startup: def\n", want: true},
		{own: "abc", content: "views: []\r\n# checksum/startup: abc\r\n"},
		{own: "abc", content: "views: []\n"},                     // an earlier chart, or a file of kustomize
		{own: "", content: "views: []\n# checksum/startup: def"}, // the pod of another chart
	} {
		t.Setenv("STARTUP_CHECKSUM", c.own)
		if got := IsForAnotherPod([]byte(c.content)); got != c.want {
			t.Errorf("%+v: got %t", c, got)
		}
	}
}
