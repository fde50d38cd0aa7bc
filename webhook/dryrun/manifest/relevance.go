package manifest

import (
	"regexp"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/spokedns/spokedns/internal/spelling"
)

// isDNSKind reports whether objects of a kind can request names or provide their addresses. It includes misspelt kinds.
func isDNSKind(kind string) bool {
	if slices.Contains([]string{"Namespace", "Pod", "EndpointSlice"}, kind) {
		return false
	}
	const shortestMisspelt = 6 // shorter names resemble too many other kinds
	resembles := func(known string) bool {
		if strings.EqualFold(known, kind) {
			return true
		}
		hasSimilarLength := max(len(known)-len(kind), len(kind)-len(known)) <= 1 // a shortcut, because this is called for each object
		return len(known) >= shortestMisspelt && hasSimilarLength && spelling.Edits(known, kind) == 1
	}
	return slices.ContainsFunc(knownGroups(), func(g apiGroup) bool { return slices.ContainsFunc(g.kinds, resembles) })
}

// affectsDNS reports whether an object may request a name or provide an address. Mistakes in other objects are not reported: they may be
// encrypted, or have variables, and other tools check them.
func affectsDNS(u *unstructured.Unstructured) bool {
	switch u.GetKind() {
	case "Ingress":
		return true
	case "Pod":
		return annotated(u, "hostname", "internal-hostname")
	case "Service":
		return annotated(u, "hostname", "internal-hostname") || textOf(u.Object, "spec", "type") == "LoadBalancer" || u.Object["spec"] == nil
	}
	return isDNSKind(u.GetKind())
}

var (
	topLevelKind = regexp.MustCompile(`(?m)^kind:[ \t]*["']?(\w*)`)
	anyKind      = regexp.MustCompile(`\bkind["']?:?\s*["']?(\w+)`)
)

// mayAffectDNS is affectsDNS for a document that is no valid object. In a folder, a document without a kind is usually another file, such
// as the values of a chart.
func (r *reader) mayAffectDNS(pos position, text string) bool {
	if kinds := topLevelKind.FindAllStringSubmatch(text, -1); kinds != nil {
		return mayIncludeDNSKind(kinds)
	}
	isNamedByUser := pos.named // and not only found in a folder
	if isNamedByUser || r.hadDNSObjects(pos.file) {
		return true
	}
	looksLikeManifest := strings.Contains(text, "apiVersion")
	return looksLikeManifest && mayIncludeDNSKind(anyKind.FindAllStringSubmatch(text, -1))
}

// hadDNSObjects reports whether a file had objects that affect DNS when the manifests were read last.
func (r *reader) hadDNSObjects(file string) bool {
	previous := r.previous()
	return slices.ContainsFunc(previous.all, func(u *unstructured.Unstructured) bool {
		return previous.files[identityOf(u)] == file && affectsDNS(u)
	})
}

// mayIncludeDNSKind checks the matches of topLevelKind or anyKind. An unreadable kind or a list can stand for any kind.
func mayIncludeDNSKind(matches [][]string) bool {
	return slices.ContainsFunc(matches, func(match []string) bool {
		kind := match[1]
		return kind == "" || strings.HasSuffix(kind, "List") || isDNSKind(kind)
	})
}

// dnsTexts returns the host names and targets in an object, or in the values of a chart.
func dnsTexts(value any) (all []string) {
	// Host names in these fields are those of backends and redirects.
	skipped := []string{"filters", "http", "tcp", "env", "labels", "services", "status"}
	visitTexts("", value, skipped, func(key, text string) {
		if isDNSField(key) {
			all = append(all, text)
		}
	})
	return all
}

func isDNSField(key string) bool {
	if prefix, name, isAnnotation := strings.Cut(key, "/"); isAnnotation {
		hasHostOrTarget := strings.HasSuffix(name, "hostname") || strings.HasSuffix(name, "target")
		return strings.Contains(prefix, "dns") && hasHostOrTarget
	}
	return slices.Contains([]string{"host", "hosts", "hostname", "hostnames", "dnsName", "fqdn", "match", "targets"}, key)
}
