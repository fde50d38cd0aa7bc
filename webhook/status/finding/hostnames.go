package finding

import (
	"iter"
	"slices"
	"strings"
	"unicode"

	"github.com/spokedns/spokedns/webhook/claim"
)

// inSpec stands for the spec of an object, in the place of the key of a label or annotation.
const inSpec = ""

// mentionedHosts yields each word that is meant as a host name of an object, after the key of its label or annotation.
func (k Keys) mentionedHosts(c *claim.Claim) iter.Seq2[string, string] {
	isSeparator := func(r rune) bool { return unicode.IsSpace(r) || strings.ContainsRune(`,;:/"'[]`, r) }
	return func(yield func(key, host string) bool) {
		for _, host := range c.SpecHosts {
			if !yield(inSpec, host) {
				return
			}
		}
		c := withIgnored(c)
		for _, metadata := range []map[string]string{c.Labels, c.Annotations} {
			for key, value := range metadata {
				if _, name := k.split(key); !k.isForExternalDNS(key) || !isHostname(nearestName(name)) {
					continue
				}
				for word := range strings.FieldsFuncSeq(value, isSeparator) {
					isPartOfURL := !strings.Contains(word, ".") && strings.ContainsAny(value, ":/") // a scheme, port or path
					if !isPartOfURL && !yield(key, strings.ToLower(strings.TrimSuffix(word, "."))) {
						return
					}
				}
			}
		}
	}
}

func firstLabel(host string) string {
	label, _, _ := strings.Cut(host, ".")
	return label
}

// whyNotRequested returns the label or annotation because of which an object does not request a host that it mentions. NoHost stands for
// all such hosts. Other mistakes, such as a wrong TTL, are no cause.
func (k Keys) whyNotRequested(c *claim.Claim, host string) Finding {
	var places []string
	for key, mentioned := range k.mentionedHosts(c) {
		if host == NoHost || mentioned == host || mentioned == firstLabel(host) {
			places = append(places, key)
		}
	}
	if places == nil && host != NoHost {
		return Finding{}
	}
	if c.IsTerminating {
		return Finding{Kind: Deleted, Reason: "it is being deleted, and only waits for its finalizers"}
	}

	suspects := [][]string{{k.keyFor(c, "controller")}, places, {k.hostnameSourceKey(c)}}
	remarks := k.remarks(c, func(metadataKey) bool { return false })
	for _, keys := range suspects {
		if i := slices.IndexFunc(remarks, func(f Finding) bool { return slices.Contains(keys, f.key) }); i >= 0 {
			return remarks[i]
		}
	}
	return Finding{}
}

// hiddenBySource returns the part of an object whose hosts are not requested because of the value of its hostnameSourceKey, or "".
func (k Keys) hiddenBySource(c *claim.Claim, source string) string {
	for key, host := range k.mentionedHosts(c) {
		switch {
		case requests(c, host):
		case key == inSpec && strings.EqualFold(source, "annotation-only"):
			return "the host names in its spec"
		case key != inSpec && strings.EqualFold(source, "defined-hosts-only"):
			return "its annotation hostname"
		}
	}
	return ""
}

// hostnameSourceKey returns the annotation of an object that selects where external-dns reads its hosts, or "".
func (k Keys) hostnameSourceKey(c *claim.Claim) string {
	if c.Kind == "ingress" {
		return k.keyFor(c, "ingress-hostname-source")
	}
	return k.keyFor(c, "gateway-hostname-source")
}
