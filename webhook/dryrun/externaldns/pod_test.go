package externaldns

import (
	"strings"
	"testing"
)

func TestSelectionOfChart(t *testing.T) {
	for flags, want := range map[string]string{
		``:                  "unknown",
		`["--policy=none"]`: "unknown",
		`[]`:                "www A, vpn A",
		`["--exclude-domains", "vpn.example.org", "--of-a-later-release"]`: "www A",
		`["--managed-record-types=A", "--managed-record-types=MX"]`:        "www A, vpn A, www MX",
		`["--exclude-record-types=A"]`:                                     "",
	} {
		t.Setenv("FLAGS_OF_EXTERNAL_DNS", flags)
		got := []string{"unknown"}
		if flags := SelectionOfChart(); flags != nil {
			got = nil
			for _, record := range []string{"www A", "vpn A", "www MX"} {
				if label, typ, _ := strings.Cut(record, " "); flags.ManagesRecord(label+".example.org", typ) {
					got = append(got, record)
				}
			}
		}
		if strings.Join(got, ", ") != want {
			t.Errorf("%s: got %q, want %q", flags, got, want)
		}
	}
}
