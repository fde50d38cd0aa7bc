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
		{arg: "--help", has: "--help=GROUP", lacks: "--etcd-endpoints", maxLines: 50}, // the program adds up to 30 lines
		{arg: "--help=etcd", has: "[ETCD_ENDPOINTS]", lacks: "--custom-ip", maxLines: 80},
		{arg: "--help=safety", has: "--max-delete-share", lacks: "--etcd-endpoints", maxLines: 80},
		{arg: "--help=all", has: "--route53-region", lacks: "--help=GROUP", maxLines: 1000},
	} {
		var out strings.Builder
		in, err := Parse(command, []string{c.arg}, &out, io.Discard)
		help := out.String()
		if in != nil || err != nil {
			t.Errorf("%s: got %v, %v; want only the help", c.arg, in, err)
		}
		if !strings.Contains(help, c.has) || strings.Contains(help, c.lacks) {
			t.Errorf("%s: want %s without %s:\n%s", c.arg, c.has, c.lacks, help)
		}
		if lines := strings.Count(help, "\n"); lines > c.maxLines {
			t.Errorf("%s: %d lines, want at most %d", c.arg, lines, c.maxLines)
		}
	}

	if in, err := Parse(command, []string{"--dry-run"}, io.Discard, io.Discard); err != nil || !in.Options.DryRun {
		t.Errorf("a flag that the help omits has no effect: %v", err)
	}
	if _, err := Parse(command, []string{"--help=rfc2163"}, io.Discard, io.Discard); err == nil || !strings.Contains(err.Error(), "rfc2136") {
		t.Errorf("a misspelled group: %v", err)
	}
}
