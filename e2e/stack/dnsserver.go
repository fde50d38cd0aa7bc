package stack

import (
	"context"
	"fmt"
)

// Primary describes the DNSServer of a primary that the zonecontroller controls with rndc.
type Primary struct {
	Name, Namespace string  // of the DNSServer and of its Secret
	Label           string  // by which DNSZones select it, as "key: value"
	Key             TSIGKey // for updates, transfers and the control channel
	Address         string  // host:port for DNS
	TransferAddress string  // host:port for secondaries, if it differs
	Control         string  // host:port of the control channel
}

// ApplyPrimary creates the DNSServer and the Secret with its key.
func (a *APIServer) ApplyPrimary(ctx context.Context, p Primary) error {
	manifest := p.Key.SecretYAML(p.Name, p.Namespace) + fmt.Sprintf(`---
apiVersion: dns.spokedns.io/v1alpha1
kind: DNSServer
metadata: {name: %[1]s, namespace: %[2]s, labels: {%[3]s}}
spec:
  role: Primary
  address: %[4]q
  tsig: {name: %[1]s}
  control: {rndc: {address: %[5]q, key: {name: %[1]s}}}
`, p.Name, p.Namespace, p.Label, p.Address, p.Control)
	if p.TransferAddress != "" {
		manifest += fmt.Sprintf("  transferAddress: %q\n", p.TransferAddress)
	}
	return a.ApplyYAML(ctx, manifest)
}

// SecretYAML returns the manifest of a Secret from which the zonecontroller reads the key.
func (k TSIGKey) SecretYAML(name, namespace string) string {
	return fmt.Sprintf(`
apiVersion: v1
kind: Secret
metadata: {name: %s, namespace: %s}
stringData: {name: %s, algorithm: %s, secret: %q}
`, name, namespace, k.Name, k.Algorithm, k.Secret)
}
