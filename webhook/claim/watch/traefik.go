package watch

import (
	"cmp"
	"regexp"
	"strings"
)

type ingressRouteSpec struct {
	IngressClassName string `json:"ingressClassName"`
	Routes           []struct {
		Match    string       `json:"match"`
		Services []serviceRef `json:"services"`
	} `json:"routes"`
}

// readIngressRoute returns a function that reads Traefik's routers. A router's hosts come from the matchers Host, HostSNI and HostHeader
// and from the hostname annotation. Its targets come from the target annotation, because routers have no status.
func readIngressRoute(kind string) func(*reader, *meta, *ingressRouteSpec, *ignoredPart) object {
	return func(r *reader, m *meta, spec *ingressRouteSpec, _ *ignoredPart) object {
		c := r.baseClaim(kind, m)
		c.Targets = r.targetAnnotation(m)
		c.IngressClass = intern(cmp.Or(spec.IngressClassName, m.Annotations[ingressClassAnnotation]))
		var names []string
		var backends []serviceRef
		for _, route := range spec.Routes {
			names = append(names, matchedHosts(route.Match)...)
			backends = append(backends, route.Services...)
		}
		r.setSpecHosts(c, m, names...)
		if !r.isIgnored(m) {
			r.setServices(c, backends)
			c.Hosts = canonicalHosts(append(names, r.hostnames(m, "hostname")...)...)
			if c.Targets == nil && r.keep.WithoutAddress {
				c.WithoutAddress = c.Hosts
			}
		}
		return standalone{c}
	}
}

var (
	hostMatcher = regexp.MustCompile("Host(?:SNI|Header)?\\s*\\(\\s*`.*?`\\s*\\)")
	quotedName  = regexp.MustCompile("`[^`,]+`")
)

// matchedHosts returns the names between backquotes in the host matchers of a rule, like external-dns. It ignores HostRegexp, whose hosts
// cannot be published.
func matchedHosts(rule string) []string {
	var names []string
	for _, matcher := range hostMatcher.FindAllString(rule, -1) {
		for _, quoted := range quotedName.FindAllString(matcher, -1) {
			if name := strings.Trim(quoted, "`"); name != "*" {
				names = append(names, strings.Clone(name))
			}
		}
	}
	return names
}
