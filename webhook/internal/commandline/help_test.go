package commandline

import (
	"io"
	"strings"
	"testing"
)

func TestHelpListsOneGroup(t *testing.T) {
	command := Command{Name: "spokedns", Flags: &struct{}{}}
	for _, c := range []struct {
		arg, has, lacks string
		maxLines        int
	}{
		{"--help", "--help=GROUP", "--etcd-endpoints", 50}, // the program adds up to 30 lines
		{"--help=etcd", "[ETCD_ENDPOINTS]", "--custom-ip", 80},
		{"--help=safety", "--max-delete-share", "--etcd-endpoints", 80},
		{"--help=all", "--route53-region", "--help=GROUP", 1000},
	} {
		var out strings.Builder
		in, err := Parse(command, []string{c.arg}, &out, io.Discard)
		help := out.String()
		if in != nil || err != nil || !strings.Contains(help, c.has) || strings.Contains(help, c.lacks) ||
			strings.Count(help, "\n") > c.maxLines {
			t.Errorf("%+v: %v\n%s", c, err, help)
		}
	}
	if in, err := Parse(command, []string{"--dry-run"}, io.Discard, io.Discard); err != nil || !in.Options.DryRun {
		t.Errorf("a flag that the help omits has no effect: %v", err)
	}
	if _, err := Parse(command, []string{"--help=rfc2163"}, io.Discard, io.Discard); err == nil || !strings.Contains(err.Error(), "rfc2136") {
		t.Errorf("a misspelled group: %v", err)
	}
}
