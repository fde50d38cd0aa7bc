package convert

import (
	"strings"
	"testing"
)

func TestNoCredentialIsPrinted(t *testing.T) {
	for _, words := range []string{
		"-v -pw HIDDEN", "serve --pw=HIDDEN", "-pHIDDEN", "--pdns-api-key HIDDEN", "--pw one HIDDEN", "--url=https://a/?x-y=HIDDEN",
		"--url=https://a/hooks/HIDDEN123456", "TOKEN=HIDDEN /provider",
	} {
		asOneArgument := `"` + words + `"`
		asSeparateArguments := `"` + strings.ReplaceAll(words, " ", `", "`) + `"`
		for _, args := range []string{asOneArgument, asSeparateArguments} {
			// Both external-dns and its sidecar get the arguments, in place of the list item "ARGS".
			manifest := deployment("a", "--provider=webhook ARGS", extras{sidecar: `{name: webhook, image: unifi, args: ["ARGS"]}`})
			got, err := converted(t, strings.ReplaceAll(manifest, `"ARGS"`, args))
			if strings.Contains(got, "HIDDEN") || !strings.Contains(got, "image:unifi") {
				t.Errorf("%s: error %v:\n%s", args, err, got)
			}
		}
	}
}
