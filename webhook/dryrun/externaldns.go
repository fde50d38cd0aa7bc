package dryrun

import (
	"maps"
	"slices"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/dryrun/externaldns"
)

// repeatedFlags returns the settings of a configuration that repeat flags of external-dns, by the name of the flag.
func repeatedFlags(f *config.File) (texts map[string]*string, lists map[string]*[]string) {
	texts = map[string]*string{
		"registry": &f.ExternalDNS.Registry, "txt-owner-id": &f.ExternalDNS.TXTOwnerID, "namespace": &f.ExternalDNS.Namespace,
		"txt-prefix": &f.ExternalDNS.TXTPrefix, "txt-suffix": &f.ExternalDNS.TXTSuffix,
		"txt-wildcard-replacement": &f.ExternalDNS.TXTWildcardReplacement, "txt-encrypt-aes-key": &f.ExternalDNS.TXTEncryptAESKey,
		"label-filter": &f.Filters.LabelFilter, "annotation-filter": &f.Filters.AnnotationFilter,
		"gateway-name": &f.Filters.GatewayName, "gateway-namespace": &f.Filters.GatewayNamespace,
		"gateway-label-filter": &f.Filters.GatewayLabelFilter,
	}
	return texts, map[string]*[]string{
		"source": &f.Filters.Sources, "ingress-class": &f.Filters.IngressClasses, "service-type-filter": &f.Filters.ServiceTypes,
		"namespace": &f.Filters.Namespaces,
	}
}

// withFlags returns a copy of the configuration in which the settings about external-dns follow from its flags.
func (s *Settings) withFlags(f *config.File) *config.File {
	copied := *f
	if externaldns.HasFlag(s.Flags, "txt-prefix") || externaldns.HasFlag(s.Flags, "txt-suffix") {
		copied.ExternalDNS.TXTPrefix, copied.ExternalDNS.TXTSuffix = "", "" // they exclude each other, so either flag replaces both
	}
	texts, lists := repeatedFlags(&copied)
	for name, setting := range texts {
		if value, given := externaldns.FlagValue(s.Flags, name); given {
			*setting = value
		}
	}
	for name, setting := range lists {
		if values := externaldns.FlagValues(s.Flags, name); len(values) > 0 {
			*setting = values
		}
	}
	if externaldns.HasFlag(s.Flags, "namespace") {
		copied.Filters.Namespaces = externaldns.Namespaces(s.Flags)
		if len(copied.Filters.Namespaces) != 1 {
			copied.ExternalDNS.Namespace = "" // this setting can only hold a single namespace
		}
	}

	s.setAnnotationPrefixes(&copied)
	copied.Filters.ListenerSets = copied.Filters.ListenerSets || externaldns.IsOn(s.Flags, "gateway-listener-sets")
	if copied.ExternalDNS.Registry == "crd" && s.EmptyZones { // external-dns then owns all records, so the registry does not matter
		copied.ExternalDNS.Registry = "txt"
	}
	if policy, given := externaldns.FlagValue(s.Flags, "policy"); given && policy != "sync" {
		copied.Rails.MaxDeleteShare = 1 // external-dns requests no deletions that the limit could block
	}
	return &copied
}

// setAnnotationPrefixes sets the prefixes that external-dns reads with its flags.
func (s *Settings) setAnnotationPrefixes(f *config.File) {
	prefix, _ := externaldns.FlagValue(s.Flags, "annotation-prefix")
	isCustom := prefix != "" && prefix != externaldns.Prefix && prefix != externaldns.AlphaPrefix
	isUnknown := prefix == "" && len(f.Filters.AnnotationPrefixes) == 0
	switch {
	case isCustom:
		f.Kubernetes.AnnotationPrefix = prefix
	case externaldns.IsOn(s.Flags, externaldns.LegacyPrefixFlag) || isUnknown:
		f.Filters.AnnotationPrefixes = []string{externaldns.Prefix, externaldns.AlphaPrefix}
	case prefix != "":
		f.Filters.AnnotationPrefixes = []string{prefix}
	}
}

// externalDNSFlags returns the flags for the simulated external-dns. Flags that the user has not given are derived from f, which must be a
// result of withFlags. If f has no sources either, they are derived from the kinds of the objects.
func (s *Settings) externalDNSFlags(f *config.File, objects claim.Facts) []string {
	flags := externaldns.MergeFlags([]string{"--registry=" + f.ExternalDNS.Registry}, s.Flags)
	addUnlessGiven := func(name string, values ...string) {
		given := externaldns.HasFlag(flags, name)
		for _, value := range values {
			if value != "" && !given {
				flags = append(flags, "--"+name+"="+value)
			}
		}
	}

	if f.ExternalDNS.TXTEncryptAESKey != "" && !externaldns.HasFlag(flags, "txt-encrypt-aes-key") {
		flags = externaldns.MergeFlags(flags, []string{"--txt-encrypt-enabled"})
	}
	texts, lists := repeatedFlags(f)
	for _, name := range slices.Sorted(maps.Keys(lists)) {
		addUnlessGiven(name, *lists[name]...)
	}
	for _, name := range slices.Sorted(maps.Keys(texts)) {
		addUnlessGiven(name, *texts[name])
	}
	if f.Filters.ListenerSets {
		flags = externaldns.MergeFlags(flags, []string{"--gateway-listener-sets"})
	}

	// A custom prefix takes precedence over a single standard one. Without either, external-dns reads both standard prefixes.
	addUnlessGiven("annotation-prefix", f.Kubernetes.AnnotationPrefix)
	if prefixes := f.Filters.AnnotationPrefixes; len(prefixes) == 1 {
		addUnlessGiven("annotation-prefix", prefixes[0])
	} else if !externaldns.HasFlag(flags, "annotation-prefix") {
		flags = externaldns.MergeFlags(flags, []string{"--" + externaldns.LegacyPrefixFlag})
	}

	addUnlessGiven("provider", "webhook")
	addUnlessGiven("policy", "sync")
	s.addSources(objects)
	addUnlessGiven("source", slices.Sorted(maps.Keys(s.sources))...)
	return flags
}

// addSources adds the sources of the kinds that request host names.
func (s *Settings) addSources(objects claim.Facts) {
	kinds := []string{"ingress"} // external-dns needs a source to find out that no name is requested
	for c := range claim.All(objects) {
		if len(c.Hosts)+len(c.Unserved) > 0 && !slices.Contains(kinds, c.Kind) {
			kinds = append(kinds, c.Kind)
		}
	}
	if s.sources == nil {
		s.sources = map[string]bool{}
	}
	for _, source := range externaldns.Sources(kinds) {
		s.sources[source] = true
	}
	if s.Manifests == nil {
		return
	}
	for _, kind := range s.Manifests().Kinds() {
		if source := externaldns.SourceOf(kind); source != "" {
			s.sources[source] = true
		}
	}
}
