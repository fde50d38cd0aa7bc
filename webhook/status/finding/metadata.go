package finding

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/internal/spelling"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/claim/annotation"
)

// Keys are the labels and annotations that an installation reads.
type Keys struct {
	Prefixes            []string // the prefixes of external-dns's annotations; none if they are unknown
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

// remarks returns the labels and annotations of an object that have no effect, or hide it. isUnused reports whether no object has a key.
func (k Keys) remarks(c *claim.Claim, isUnused func(metadataKey) bool) (all []Finding) {
	c = withIgnored(c)
	if len(k.Prefixes) == 0 || len(c.Labels)+len(c.Annotations) == 0 {
		return nil
	}
	for _, key := range slices.Sorted(maps.Keys(c.Labels)) {
		if kind, why := k.checkLabel(c, key, isUnused); kind != None {
			all = append(all, Finding{Kind: kind, Reason: "the label " + key + " " + why, Object: c.Ref, key: key})
		}
	}
	for _, key := range slices.Sorted(maps.Keys(c.Annotations)) {
		if kind, why := k.checkAnnotation(c, key, isUnused); kind != None {
			all = append(all, Finding{Kind: kind, Reason: "the annotation " + key + " " + why, Object: c.Ref, key: key})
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

func (k Keys) checkLabel(c *claim.Claim, key string, isUnused func(metadataKey) bool) (Kind, string) {
	_, name := k.split(key)
	isAnnotationName := slices.Contains(names(), name) || isOverride(name)
	switch {
	case slices.Contains(k.Labels, key):
		return None, ""
	case k.isForExternalDNS(key) && isAnnotationName:
		return Mistake, "is ignored: it must be an annotation"
	}
	return k.checkKeyOfRules(c, key, isUnused)
}

// checkKeyOfRules checks whether a key that no rule reads is meant as one that the rules do read: it may be misspelled, or be a label
// instead of an annotation, or the reverse.
func (k Keys) checkKeyOfRules(c *claim.Claim, key string, isUnused func(metadataKey) bool) (Kind, string) {
	label, annotation := intendedWord(key, k.Labels), intendedWord(key, k.Annotations)
	var read metadataKey
	var text string
	switch {
	case len(c.Hosts) == 0:
		return None, ""
	case label != "" && c.Labels[label] == "":
		read.label, text = label, "the label "+label
	case annotation != "" && c.Annotations[annotation] == "":
		read.annotation, text = annotation, "the annotation "+annotation
	default:
		return None, ""
	}
	if isUnused(read) {
		return UnusedKey, "matches no rule: the rules read " + text + ", which no object has, so the mistake may be in the rules"
	}
	return Mistake, "is ignored: the rules read " + text
}

func (k Keys) checkAnnotation(c *claim.Claim, key string, isUnused func(metadataKey) bool) (Kind, string) {
	if slices.Contains(k.Annotations, key) {
		return None, ""
	}
	if !k.isForExternalDNS(key) {
		return k.checkKeyOfRules(c, key, isUnused)
	}

	prefix, name := k.split(key)
	if original, exists := c.Annotations[k.Prefixes[0]+name]; exists && prefix != k.Prefixes[0] && original == c.Annotations[key] {
		return None, "" // the original gets the remark; a claim has such a copy of each annotation with a custom prefix
	}
	intendedName := nearestName(name)
	if isOverride(name) {
		if isStandard(prefix) {
			return None, "" // the rules check these overrides
		}
		intendedName = name
	}
	if intendedName == "" {
		return None, "" // unknown names are for providers or filters
	}

	keyInEffect := k.keyFor(c, intendedName)
	switch {
	case keyInEffect == "" && isStandard(prefix) && !isStandard(k.Prefixes[0]): // a custom prefix separates two installations
		return ForOthers, "is for another external-dns: this one reads " + k.Prefixes[0] + intendedName
	case keyInEffect == "":
		return Mistake, "is ignored: it must be " + k.Prefixes[0] + intendedName
	case keyInEffect == key:
		return k.checkValue(c, key)
	case c.Annotations[keyInEffect] == c.Annotations[key]:
		return None, ""
	case slices.Contains(k.Prefixes, prefix) || isMisspelledStandard(prefix):
		return Mistake, fmt.Sprintf("is ignored, because %s has another value: keep one of them", keyInEffect)
	}
	return ForOthers, "is ignored, because this external-dns reads " + keyInEffect + ", which has another value"
}

// isStandard reports whether a prefix is one of external-dns's two defaults.
func isStandard(prefix string) bool {
	return prefix == annotation.Prefix || prefix == annotation.AlphaPrefix
}

func isMisspelledStandard(prefix string) bool {
	return !isStandard(prefix) && intendedWord(prefix, []string{annotation.Prefix, annotation.AlphaPrefix}) != ""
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

// nearestName returns the one of names that is most similar to a name, or "".
func nearestName(name string) string {
	if name == "hostname" || name == "target" || name == "ttl" { // most objects have only these, which saves the edit distances
		return name
	}
	if slices.Contains([]string{"host", "hosts", "domain", "fqdn"}, name) { // too many letters differ for a typing error
		return "hostname"
	}
	return spelling.Nearest(name, names())
}

// isOverride reports whether an annotation is for the webhook, such as webhook-view.
func isOverride(name string) bool { return strings.HasPrefix(name, "webhook-") }
