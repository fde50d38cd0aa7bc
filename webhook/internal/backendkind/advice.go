package backendkind

import (
	"fmt"
	"strings"

	"github.com/spokedns/spokedns/internal/dnsname"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/config"
)

// Advice returns what users can do about a failure of a view's backend. unreadable is the zone that cannot be read, or "".
func Advice(v config.View, unreadable string, failure backend.Kind) string {
	advice := "check the address of the service, whether it runs, and firewalls and network policies"
	switch failure {
	case backend.Denied:
		advice = "check the server and the credentials, and grant them the permissions for this zone"
		if v.Backend.Kind == "rfc2136" {
			advice += ". It must be a primary, must have loaded the key in the view's tsig, and must allow updates, transfers and queries"
		}
	case backend.Rejected:
		advice = "check that the zone exists, and that the settings name its server, subscription or project"
	case backend.Conflict:
		advice = "unless another doctor is running, two views write to one zone, so internal records may be public: check their keys"
	}
	advice += " (docs/backends/" + v.Backend.Kind + ".md)"
	if parent := dnsname.Parent(unreadable); failure == backend.Rejected && strings.Contains(parent, ".") {
		advice += fmt.Sprintf(". If %s is only a subdomain, put its zone into zones, such as %s, and set domainFilter: {include: [%[1]s]} %[3]s",
			unreadable, parent, v.Where())
	}
	return advice
}
