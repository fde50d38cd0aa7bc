package backendkind

import (
	"testing"

	"github.com/spokedns/spokedns/webhook/backend/azuredns"
	"github.com/spokedns/spokedns/webhook/backend/chain"
	"github.com/spokedns/spokedns/webhook/backend/clouddns"
	"github.com/spokedns/spokedns/webhook/backend/etcd"
	"github.com/spokedns/spokedns/webhook/backend/route53"
	"github.com/spokedns/spokedns/webhook/backend/zonefile"
	"github.com/spokedns/spokedns/webhook/config"
)

// The chart's Job can only try a backend that logs in with a secret. It lacks the identity and the sidecars of the webhook's pod.
func TestBackendsThatNeedThePodAreNotTried(t *testing.T) {
	for settings, want := range map[config.Settings]bool{
		&azuredns.Config{}:              false,
		&clouddns.Config{}:              false,
		&route53.Config{}:               false,
		&zonefile.Config{}:              false,
		&chain.Config{Provider: "pdns"}: false,
		&azuredns.Config{Auth: azuredns.Auth{Method: "managedIdentity", ClientSecret: "s"}}: false,
		&azuredns.Config{Auth: azuredns.Auth{ClientSecret: "s"}}:                            true,
		&route53.Config{AccessKeyID: "id", SecretKey: "s"}:                                  true,
	} {
		if got := hasCredentials(settings); got != want {
			t.Errorf("%+v: %t, want %t", settings, got, want)
		}
	}
}

// An address belongs to a server if it has its IP address, or the name of its Service as a whole label.
func TestServersOfTheRelease(t *testing.T) {
	for address, want := range map[string]bool{
		"own:53":                   true,
		"https://own.dns.svc:2379": true,
		"own-0.own:53":             true,
		"10.0.0.5:53":              true,
		"[fd00::5]:53":             true,
		"owner:53":                 false,
		"10.0.0.53:53":             false,
	} {
		if got := UsesServer(&etcd.Config{Endpoints: []string{address}}, []string{"own", "10.0.0.5", "fd00::5"}); got != want {
			t.Errorf("%s: %t, want %t", address, got, want)
		}
	}
}
