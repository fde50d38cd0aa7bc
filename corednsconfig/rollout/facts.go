package rollout

import (
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/spokedns/spokedns/corednsconfig/internal/quickcheck"
)

// facts returns what shows that the rules are still written, or nil. In each dialect, they end in a ConfigMap that the replicas mount.
func (r *rollout) facts() *quickcheck.Facts {
	if !r.report.Is(Applied) || r.report.Changed || !slices.ContainsFunc(r.configMaps, r.hasRules) {
		return nil
	}
	facts := quickcheck.New(r.opts.Call)
	pathOf := func(namespace, name string) string { return "/api/v1/namespaces/" + namespace + "/configmaps/" + name }
	for _, m := range r.configMaps {
		period := quickcheck.Rarely
		if r.hasRules(m) {
			period = quickcheck.Always
		}
		facts.AddVersion(period, pathOf(m.Namespace, m.Name), m.ResourceVersion)
	}
	if r.dns.NodeLocal == nil { // a cache that is installed on the nodes later needs the rules, too
		for _, name := range []string{"node-local-dns", "nodelocaldns"} {
			facts.AddVersion(quickcheck.Rarely, pathOf("kube-system", name), quickcheck.Absent)
		}
	}
	return facts
}

// hasRules reports whether a ConfigMap names a forwarded zone.
func (r *rollout) hasRules(m corev1.ConfigMap) bool {
	for _, text := range m.Data {
		isNamed := func(zone string) bool { return strings.Contains(text, strings.TrimSuffix(zone, ".")) }
		if slices.ContainsFunc(zonesOf(r.wish.Forwards), isNamed) {
			return true
		}
	}
	return false
}
