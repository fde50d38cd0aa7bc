package release

import (
	"context"
	"fmt"
	"slices"

	"github.com/spokedns/spokedns/release/images"
)

// WithJoining returns the scenario of Center with corednsconfig.join. Its listed clusters remain.
func (e *Environment) WithJoining(center Scenario) Scenario {
	const caSecret = Release + "-central-dns-ca"
	center.Set = slices.Concat(center.Set, []string{
		`corednsconfig.join=true`,
		fmt.Sprintf(`corednsconfig.joinCASecret=%q`, caSecret),
		fmt.Sprintf(`global.spokednsRegistry=%q`, images.Registry),
		fmt.Sprintf(`centralDNS.etcd.service.host="%s-central-dns-etcd.%s.svc"`, Release, Center),
		// join needs the name and the zone of the scenario's own DNSForwarding.
		fmt.Sprintf(`corednsconfig.forwardings={"planned":{"mode":"Plan","rules":[{"zones":["planned.example"],"upstreams":[%q]}]}}`,
			CentralAddress),
	})
	center.secrets = func(ctx context.Context) error {
		if err := e.centerSecrets(ctx); err != nil {
			return err
		}
		key, err := e.authority.Key()
		if err != nil {
			return err
		}
		return e.Secret(ctx, Center, caSecret, map[string][]byte{"tls.crt": e.authority.PEM, "tls.key": key})
	}
	return center
}
