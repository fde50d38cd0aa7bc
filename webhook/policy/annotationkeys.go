package policy

import "github.com/spokedns/spokedns/webhook/claim"

// AnnotationKey returns the key that users must write for an annotation of external-dns, such as "target".
func (p *Policy) AnnotationKey(name string) string {
	if prefixes := p.filters.AnnotationPrefixes; len(prefixes) == 1 {
		return prefixes[0] + name
	}
	return newerPrefix + name
}

// keyIn returns the key that an object has for an annotation. It is only the name for a property of a DNSEndpoint.
func keyIn(c *claim.Claim, name string) string {
	for _, prefix := range []string{newerPrefix, olderPrefix} {
		if _, exists := c.Annotations[prefix+name]; exists {
			return prefix + name
		}
	}
	return name
}
