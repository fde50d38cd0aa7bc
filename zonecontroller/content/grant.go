package content

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/internal/pattern"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
)

// isShared reports whether the zone's sharedNames let a namespace publish an RRset at a name of another namespace.
func isShared(z *v1alpha1.DNSZone, namespace string, key backend.Key) bool {
	isName := func(written string) bool {
		name, err := fqdn(z.Spec.ZoneName, written)
		return err == nil && name == key.Name
	}
	return slices.ContainsFunc(z.Spec.SharedNames, func(s v1alpha1.SharedName) bool {
		return pattern.Any(pattern.ParseAll(s.Namespaces), namespace) &&
			(len(s.Types) == 0 || slices.Contains(s.Types, key.Type)) &&
			(len(s.Names) == 0 || slices.ContainsFunc(s.Names, isName))
	})
}

// isSpelledOut reports whether the zone's recordNames give a name to a namespace literally, or as one of those below a literal name, as
// *._domainkey does.
func isSpelledOut(z *v1alpha1.DNSZone, namespace, name string) bool {
	name = relative(name, z.Spec.ZoneName)
	spells := func(written string) bool {
		if domain, isPattern := strings.CutPrefix(written, "*."); isPattern {
			return isBelow(name, domain)
		}
		return written == name && written != "*"
	}
	return slices.ContainsFunc(z.Spec.RecordNames, func(r v1alpha1.NameRule) bool {
		return appliesTo(r, namespace) && slices.ContainsFunc(r.Names, spells)
	})
}

// grantAdvice says which entry of sharedNames allows an RRset, and nothing else.
func grantAdvice(z *v1alpha1.DNSZone, namespace string, key backend.Key) string {
	return fmt.Sprintf("choose another name, or add {namespaces: [%q], names: [%q], types: [%s]} to spec.sharedNames of DNSZone %s",
		namespace, relative(key.Name, z.Spec.ZoneName), key.Type, idOf(z))
}
