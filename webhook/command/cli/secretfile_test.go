package cli

import (
	"fmt"
	"testing"
)

func TestASecretInsteadOfItsFileIsNotShown(t *testing.T) {
	for _, backend := range []string{
		`rfc2136: {servers: ["127.0.0.1:1"], tsig: {name: k, secretFile: %q}}`,
		`etcd: {endpoints: ["http://127.0.0.1:1"], username: u, passwordFile: %q}`,
		`chain: {url: "http://127.0.0.1:1", username: u, passwordFile: %q}`,
	} {
		for _, value := range []string{secretValue, "A/" + secretValue + "=="} {
			text := fmt.Sprintf("views: [{name: a, zones: [example.org], backend: {"+backend+"}}]", value)
			config := "--config=" + configFile(t, text)
			wantNoSecret(t, text, "--check", config)
			wantNoSecret(t, text, "--print-config", config)
			wantNoSecret(t, text, "plan", config, "--file="+tempFile(t, "shop.yaml", shop))
		}
	}
}
