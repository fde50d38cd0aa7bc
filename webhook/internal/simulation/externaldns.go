package simulation

import (
	"context"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"sigs.k8s.io/external-dns/source/annotations"

	"github.com/spokedns/spokedns/program"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/internal/externaldns"
)

// Like are the flags that select the external-dns to simulate, and limit the time for reading.
type Like struct {
	Object    string        `name:"like" env:"-" group:"Command" placeholder:"KIND/NAME" help:"Take external-dns's flags from the Deployment or Pod that runs it, as deployment/external-dns."`
	Namespace string        `short:"n" env:"-" group:"Command" default:"default" placeholder:"NAME" help:"Namespace of that object, of manifests without one, and of a site's ConfigMap."`
	Timeout   time.Duration `env:"-" group:"Command" default:"1m" placeholder:"TIME" help:"How long reading the cluster and the zones may take."`
}

// UseFlagsOf reads the flags of external-dns from the object that runs it, if one is named.
func (s *Settings) UseFlagsOf(ctx context.Context, l Like) error {
	if _, err := program.Namespace(os.Getenv("POD_NAMESPACE"), ""); err != nil || l.Object != "" {
		s.namespace = l.Namespace
	}
	if l.Object == "" {
		return nil
	}
	running, err := externaldns.FindRunning(ctx, s.Cluster, l.Namespace, l.Object)
	if err != nil {
		return fmt.Errorf("--like=%s in namespace %s (--namespace): %w", l.Object, l.Namespace, err)
	}
	s.release = running.Release
	for _, old := range running.Renamed {
		s.Notes = append(
			s.Notes,
			fmt.Sprintf("--%s is called --%s since external-dns v0.22: rename it with the update", old, externaldns.RenamedFlags()[old]),
		)
	}
	if len(running.Unknown) > 0 {
		s.Notes = append(
			s.Notes,
			"ignored, because this program does not know these flags of another release of external-dns: "+strings.Join(running.Unknown, " "),
		)
	}
	var hidden []string
	s.Flags, hidden = externaldns.SplitHidden(externaldns.MergeFlags(s.Flags, running.Flags))
	switch {
	case slices.ContainsFunc(hidden, func(flag string) bool { return strings.HasPrefix(flag, "--txt-") }):
		return fmt.Errorf(
			"--like=%s: its flags %s have values from a Secret, ConfigMap or file: give them after --",
			l.Object,
			strings.Join(hidden, " "),
		)
	case len(hidden) > 0:
		s.Notes = append(
			s.Notes,
			"ignored, because their values are in a Secret, ConfigMap or file: "+strings.Join(hidden, " ")+"; put them after -- if they are needed",
		)
	}
	return nil
}

// withFlags returns a copy of the configuration in which the settings about external-dns follow from its flags.
func (s *Settings) withFlags(f *config.File) *config.File {
	copied := *f
	if externaldns.HasFlag(s.Flags, "txt-prefix") || externaldns.HasFlag(s.Flags, "txt-suffix") {
		copied.ExternalDNS.TXTPrefix, copied.ExternalDNS.TXTSuffix = "", ""
	}
	for name, setting := range map[string]*string{
		"registry": &copied.ExternalDNS.Registry, "txt-owner-id": &copied.ExternalDNS.TXTOwnerID, "namespace": &copied.ExternalDNS.Namespace,
		"txt-prefix": &copied.ExternalDNS.TXTPrefix, "txt-suffix": &copied.ExternalDNS.TXTSuffix,
		"txt-wildcard-replacement": &copied.ExternalDNS.TXTWildcardReplacement,
		"label-filter":             &copied.Filters.LabelFilter, "annotation-filter": &copied.Filters.AnnotationFilter,
		"gateway-name": &copied.Filters.GatewayName, "gateway-namespace": &copied.Filters.GatewayNamespace,
		"gateway-label-filter": &copied.Filters.GatewayLabelFilter,
	} {
		if value, given := externaldns.FlagValue(s.Flags, name); given {
			*setting = value
		}
	}
	for name, setting := range map[string]*[]string{
		"source": &copied.Filters.Sources, "ingress-class": &copied.Filters.IngressClasses, "service-type-filter": &copied.Filters.ServiceTypes,
	} {
		if values := externaldns.FlagValues(s.Flags, name); len(values) > 0 {
			*setting = values
		}
	}
	prefix, _ := externaldns.FlagValue(externaldns.AcceptAnyPrefix(s.Flags), "annotation-prefix")
	if prefix == externaldns.AlphaPrefix || prefix == annotations.DefaultAnnotationPrefix {
		copied.Filters.AnnotationPrefixes = []string{prefix}
	}
	copied.Filters.ListenerSets = copied.Filters.ListenerSets || slices.Contains(s.Flags, "--gateway-listener-sets")
	if namespaces := externaldns.Namespaces(s.Flags); len(namespaces) > 1 {
		copied.ExternalDNS.Namespace, copied.Filters.Namespaces = "", namespaces
	}
	return &copied
}

// externalDNSFlags returns the given flags of external-dns. Missing ones follow from the webhook's configuration, and missing sources from
// the kinds of the objects.
func (s *Settings) externalDNSFlags(f *config.File, objects claim.Facts) []string {
	flags := externaldns.AcceptAnyPrefix(s.Flags)
	add := func(name, value string) {
		if value != "" {
			flags = externaldns.MergeFlags(flags, []string{"--" + name + "=" + value})
		}
	}
	add("provider", "webhook")
	add("registry", f.ExternalDNS.Registry)
	add("txt-owner-id", f.ExternalDNS.TXTOwnerID)
	add("txt-prefix", f.ExternalDNS.TXTPrefix)
	add("txt-suffix", f.ExternalDNS.TXTSuffix)
	add("txt-wildcard-replacement", f.ExternalDNS.TXTWildcardReplacement)
	add("namespace", f.ExternalDNS.Namespace)
	add("policy", "sync")
	s.addSources(objects)
	for c := range claim.All(objects) {
		for key := range c.Annotations {
			s.alphaAnnotations = s.alphaAnnotations || strings.HasPrefix(key, externaldns.AlphaPrefix)
		}
	}
	add("annotation-prefix", f.Kubernetes.AnnotationPrefix)
	if s.alphaAnnotations {
		add("annotation-prefix", externaldns.AlphaPrefix)
	}
	if externaldns.HasFlag(flags, "source") {
		return flags
	}
	for _, source := range slices.Sorted(maps.Keys(s.sources)) {
		flags = append(flags, "--source="+source)
	}
	return flags
}

// addSources adds the sources of the kinds that request host names.
func (s *Settings) addSources(objects claim.Facts) {
	kinds := []string{"ingress"} // external-dns needs a source to find out that no name is requested
	for c := range claim.All(objects) {
		if len(c.Hosts) > 0 && !slices.Contains(kinds, c.Kind) {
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
