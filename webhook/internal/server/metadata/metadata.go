// Package metadata finds mistakes in the labels and annotations of objects, which external-dns ignores without a message. It is pure.
package metadata

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode"

	"github.com/spokedns/spokedns/internal/spelling"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/internal/base/annotation"
)

// Keys are the labels and annotations that an installation reads.
type Keys struct {
	Prefixes            []string // the prefixes of external-dns's annotations; there is at least one
	Labels, Annotations []string // the keys that rules match
}

// Concerns reports whether a label or annotation may be meant for the installation.
func (k Keys) Concerns(key string) bool {
	return k.isForExternalDNS(key) || intendedWord(key, k.Labels) != "" || intendedWord(key, k.Annotations) != ""
}

func (k Keys) isForExternalDNS(key string) bool {
	prefix, _ := k.split(key)
	program, _, _ := strings.Cut(strings.TrimSuffix(prefix, "/"), ".")
	return slices.Contains(k.Prefixes, prefix) || intendedWord(program, []string{"external-dns"}) != ""
}

// split separates the name of an annotation from its prefix, which may wrongly end in a dot.
func (Keys) split(key string) (prefix, name string) {
	end := strings.LastIndex(key, "/")
	if end < 0 {
		end = strings.LastIndex(key, ".")
	}
	if end < 0 {
		return "", key
	}
	return key[:end+1], key[end+1:]
}

// intendedWord returns the known word that equals a word or differs from it by a typing error, or "".
func intendedWord(word string, known []string) string {
	if slices.Contains(known, word) {
		return word
	}
	for _, candidate := range known {
		hasSimilarLength := len(word) < 2*len(candidate) && len(candidate) < 2*len(word)
		if hasSimilarLength && spelling.IsTypo(word, candidate) {
			return candidate
		}
	}
	return ""
}

// Mistakes returns what is probably wrong with the metadata of an object.
func (k Keys) Mistakes(c *claim.Claim) []string {
	return k.mistakesIn(withIgnored(c), func(string) bool { return true })
}

// mistakesIn returns the mistakes in the selected labels and annotations.
func (k Keys) mistakesIn(c *claim.Claim, isSelected func(key string) bool) (all []string) {
	for _, key := range slices.Sorted(maps.Keys(c.Labels)) {
		if why := k.checkLabel(c, key); why != "" && isSelected(key) {
			all = append(all, "the label "+key+" "+why)
		}
	}
	for _, key := range slices.Sorted(maps.Keys(c.Annotations)) {
		if why := k.checkAnnotation(c, key); why != "" && isSelected(key) {
			all = append(all, "the annotation "+key+" "+why)
		}
	}
	return all
}

// withIgnored returns a claim whose labels and annotations include the ignored ones.
func withIgnored(c *claim.Claim) *claim.Claim {
	if c.Ignored == nil {
		return c
	}
	union := func(a, b map[string]string) map[string]string {
		all := map[string]string{}
		maps.Copy(all, a)
		maps.Copy(all, b)
		return all
	}
	complete := *c
	complete.Labels, complete.Annotations = union(c.Labels, c.Ignored.Labels), union(c.Annotations, c.Ignored.Annotations)
	return &complete
}

// WhyNotRequested returns why an object does not request a host that it has in a label or an annotation for host names, or "".
func (k Keys) WhyNotRequested(c *claim.Claim, host string) string {
	c = withIgnored(c)
	isSeparator := func(r rune) bool { return unicode.IsSpace(r) || strings.ContainsRune(`,;:/"'[]`, r) }
	isHost := func(word string) bool { return strings.EqualFold(strings.TrimSuffix(word, "."), host) }
	var keysWithHost []string
	for _, metadata := range []map[string]string{c.Labels, c.Annotations} {
		for key, value := range metadata {
			_, name := k.split(key)
			hasHost := slices.ContainsFunc(strings.FieldsFunc(value, isSeparator), isHost)
			if hasHost && k.isForExternalDNS(key) && isHostname(spelling.Nearest(name, names())) {
				keysWithHost = append(keysWithHost, key)
			}
		}
	}
	if keysWithHost == nil {
		return ""
	}
	isCause := func(key string) bool { return slices.Contains(keysWithHost, key) || key == k.keyFor(c, "controller") }
	return cmp.Or(k.OptOut(c), strings.Join(k.mistakesIn(c, isCause), "; "))
}

// OptOut describes the annotation with which an object asks external-dns to ignore it, or returns "".
func (k Keys) OptOut(c *claim.Claim) string {
	key := k.keyFor(c, "controller")
	if value := c.Annotations[key]; key != "" && isOptOut(c, value) {
		return fmt.Sprintf("external-dns ignores the object, because the annotation %s is %.200q", key, value)
	}
	return ""
}

// MistakesOfGateway returns the annotations of a Gateway that have no effect. With a hostname, they are for the Gateway's Service, to which
// some controllers copy them.
func (k Keys) MistakesOfGateway(annotations map[string]string) (all []string) {
	for _, key := range slices.Sorted(maps.Keys(annotations)) {
		prefix, name := k.split(key)
		switch {
		case !slices.Contains(k.Prefixes, prefix) || name == "target" || name == "controller":
		case isHostname(name):
			return nil
		default:
			all = append(all, "the annotation "+key+" has no effect on a Gateway: it belongs on each route")
		}
	}
	return all
}

func (k Keys) checkLabel(c *claim.Claim, key string) string {
	_, name := k.split(key)
	isAnnotationName := slices.Contains(names(), name) || isOverride(name)
	switch {
	case slices.Contains(k.Labels, key):
		return ""
	case k.isForExternalDNS(key) && isAnnotationName:
		return "is ignored: it must be an annotation"
	}
	return k.checkKeyOfRules(c, key)
}

// checkKeyOfRules checks whether a key that no rule reads is meant as one that the rules do read: it may be misspelled, or be a label
// instead of an annotation, or the reverse.
func (k Keys) checkKeyOfRules(c *claim.Claim, key string) string {
	label, annotation := intendedWord(key, k.Labels), intendedWord(key, k.Annotations)
	switch {
	case len(c.Hosts) == 0:
		return ""
	case label != "" && c.Labels[label] == "":
		return "is ignored: the rules read the label " + label
	case annotation != "" && c.Annotations[annotation] == "":
		return "is ignored: the rules read the annotation " + annotation
	}
	return ""
}

func (k Keys) checkAnnotation(c *claim.Claim, key string) string {
	if slices.Contains(k.Annotations, key) {
		return ""
	}
	if !k.isForExternalDNS(key) {
		return k.checkKeyOfRules(c, key)
	}

	prefix, name := k.split(key)
	intendedName := spelling.Nearest(name, names())
	if isOverride(name) {
		if prefix == annotation.Prefix || prefix == annotation.AlphaPrefix {
			return "" // the rules check these overrides
		}
		intendedName = name
	}
	if intendedName == "" {
		return "" // unknown names are for providers or filters
	}

	keyInEffect := k.keyFor(c, intendedName)
	switch {
	case keyInEffect == "":
		return "is ignored: it must be " + k.Prefixes[0] + intendedName
	case keyInEffect == key:
		return checkValue(c, name, c.Annotations[key])
	case slices.Contains(k.Prefixes, prefix) && c.Annotations[keyInEffect] != c.Annotations[key]:
		return fmt.Sprintf("is ignored, because %s has another value: keep one of them", keyInEffect)
	}
	return ""
}

// keyFor returns the annotation of an object from which external-dns reads a setting, or "".
func (k Keys) keyFor(c *claim.Claim, name string) string {
	for _, prefix := range k.Prefixes {
		if _, exists := c.Annotations[prefix+name]; exists {
			return prefix + name
		}
	}
	return ""
}

// names returns the annotations of external-dns that are for no particular provider.
func names() []string {
	return slices.Sorted(slices.Values(annotation.Names(annotation.OfExternalDNS())))
}

// isOverride reports whether an annotation is for the webhook, such as webhook-view.
func isOverride(name string) bool { return strings.HasPrefix(name, "webhook-") }
