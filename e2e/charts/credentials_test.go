package charts_test

import (
	"slices"
	"strings"
	"testing"
)

func TestNotesWarnOfCredentialsInContainers(t *testing.T) {
	// "hush" is the credential, which the notes must not repeat.
	output := notes(t, "edge", chartDir(t, "webhook"), "--namespace", namespace, "--dry-run=client", "--values", "testdata/webhook/least.yaml",
		"--set-json", `externalDNS.extraArgs=["--txt-encrypt-aes-key=$(KEY)"]`,
		"--set-json", `webhook.env=[{"name":"TZ","value":"UTC"},{"name":"HTTPS_PROXY","value":"http://u:hush@proxy"},`+
			`{"name":"API_KEY","value":"hush"},{"name":"TOKEN","valueFrom":{"secretKeyRef":{"name":"s","key":"k"}}}]`,
		"--set-json", `extraContainers=[{"name":"a","image":"a","command":["sh","-c","a -token hush"]},`+
			`{"name":"b","image":"b","args":["--token","$(TOKEN)","--password=$(PASSWORD)","--token-file=/token"]}]`)
	got := submatches(`(?m)^WARNING: (\S+) has a credential`, output)
	want := []string{"webhook.env[1]", "webhook.env[2]", "externalDNS.extraArgs", "extraContainers[0].command"}
	if !slices.Equal(got, want) || strings.Contains(output, "hush") {
		t.Errorf("want warnings about %q without the values:\n%s", want, output)
	}
}
