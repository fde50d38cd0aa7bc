package convert

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/util/version"

	"github.com/spokedns/spokedns/webhook/dryrun/externaldns"
)

// Minor versions of external-dns.
const (
	oldestSupported    = 20
	firstWithNewPrefix = 22 // of annotations
	firstWithCreatePTR = 22 // before, only its provider rfc2136 creates PTR records
	firstWithBoth      = 23 // it can read both of its prefixes
)

var (
	// publicRepository matches the repositories of the Kubernetes project, which the chart uses by default.
	publicRepository = regexp.MustCompile(`^(registry\.k8s\.io|k8s\.gcr\.io|\w+\.gcr\.io/k8s-artifacts-prod)/`)
	// upstreamTag matches the tags of that project. Other vendors have other tags, and other images.
	upstreamTag = regexp.MustCompile(`^v\d+\.\d+\.\d+$`)
)

// convertImage keeps the image of the newest instance, so that the cluster needs no other CRDs, and the registry no other image.
func (c *conversion) convertImage(dns tree, prefixes []string) {
	chartTag := fmt.Sprintf("v0.%d.0", externaldns.Latest)
	c.release = chartTag
	in, running := c.newestInstance()
	if in == nil {
		return
	}

	tag := fmt.Sprintf("v%d.%d.%d", running.Major(), running.Minor(), running.Patch())
	if in.Before(oldestSupported) {
		tag = fmt.Sprintf("v0.%d.0", oldestSupported)
	}
	// Teams can only rename their annotations with a later release, and that reads Ingresses and Services in the same way.
	upgradesSafely := in.Before(firstWithNewPrefix) && !slices.ContainsFunc(c.instances, (*instance).dependsOnRelease)
	needsBothPrefixes := in.Before(firstWithBoth) && len(prefixes) > 1
	if !upgradesSafely && !needsBothPrefixes {
		c.release = tag
	}
	if c.release != chartTag {
		dns.set("image.tag", c.release)
	}

	repository, _, _ := strings.Cut(in.Container.Image, ":"+in.Release)
	if publicRepository.MatchString(repository) {
		return
	}
	if !upstreamTag.MatchString(in.Release) {
		in.note("The chart needs the Kubernetes project's image of external-dns %s instead of %s. "+
			"If the cluster cannot pull that, copy it to your registry, and set webhook.externalDNS.image.repository.", c.release, repository)
		return
	}
	dns.set("image.repository", repository)
	switch {
	case c.release == in.Release:
		dns.set("image.tag", c.release) // the registry may lack the default of a later chart
	case tag == in.Release && !needsBothPrefixes:
		in.note("If your registry lacks %s:%s, set webhook.externalDNS.image.tag to %s.", repository, c.release, tag)
	default:
		in.prepare("Copy external-dns %s to %s, unless your registry has it.", c.release, repository)
	}
}

// installsBefore reports whether the new external-dns is older than v0.MINOR.
func (c *conversion) installsBefore(minor uint) bool {
	return (&externaldns.Running{Release: c.release}).Before(minor)
}

// newestInstance returns the instance with the highest version, or nil if no image has a version as its tag.
func (c *conversion) newestInstance() (newest *instance, highest *version.Version) {
	for _, in := range c.instances {
		if v, err := version.ParseGeneric(in.Release); err == nil && (newest == nil || v.GreaterThan(highest)) {
			newest, highest = in, v
		}
	}
	return newest, highest
}

// dependsOnRelease reports whether the instance may not work in the same way with a later release.
func (in *instance) dependsOnRelease() bool { return in.hasVersionedSource() || in.usesPihole5() }

// hasVersionedSource reports whether the instance has a source for which a later release can need other CRDs, or find other names.
func (in *instance) hasVersionedSource() bool {
	return slices.ContainsFunc(in.sources, func(source string) bool { return source != "ingress" && source != "service" })
}

// hasFormerAliases reports whether the instance only recognizes an alias in Route 53 by an ownership record for a CNAME.
func (in *instance) hasFormerAliases() bool {
	return in.provider == "aws" && in.Before(externaldns.FirstWithAliasOwnership) && in.values.get("externalDNS.registry") == "txt"
}
