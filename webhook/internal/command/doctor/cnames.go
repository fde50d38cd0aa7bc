package doctor

import (
	"maps"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/webhook/backend"
)

// checkCNAMEs warns of requested names whose CNAME record leads to no address.
func (z *zone) checkCNAMEs() {
	broken, found := brokenCNAMEs(z.zone, z.records), findings{}
	for _, host := range z.requested(slices.Collect(maps.Keys(broken))) {
		found.add(host, broken[host]+". Correct the target of its object or rule")
	}
	found.report(z.report, warning, "names")
}

// brokenCNAMEs returns why CNAME records cannot be resolved, by name, as far as their own zone shows it.
func brokenCNAMEs(zone string, records []backend.RRset) map[string]string {
	exists, targets := map[string]bool{}, map[string]string{}
	for _, r := range records {
		exists[r.Name] = true
		if r.Type == "DNAME" || (r.Type == "NS" && r.Name != zone) {
			exists["*."+r.Name] = true
		}
		if r.Type == "CNAME" && len(r.Values) == 1 {
			targets[r.Name] = strings.TrimSuffix(r.Values[0], ".")
		}
	}
	broken := map[string]string{}
	for name, target := range targets {
		is := "it is a CNAME for " + target
		switch {
		case target == name || targets[target] == name:
			broken[name] = is + ", which leads back to it"
		case backend.InZone(target, zone):
			if !isAnswered(target, exists) {
				broken[name] = is + ", which this zone of the view does not have"
			}
		case !strings.Contains(target, ".") || strings.HasSuffix(target, ".svc") || strings.HasSuffix(target, ".cluster.local"):
			broken[name] = is + ", which clients outside the cluster cannot resolve"
		}
	}
	return broken
}

// isAnswered reports whether a name, or a wildcard above it, exists.
func isAnswered(name string, exists map[string]bool) bool {
	for _, parent, hasParent := strings.Cut(name, "."); hasParent; _, parent, hasParent = strings.Cut(parent, ".") {
		if exists["*."+parent] {
			return true
		}
	}
	return exists[name]
}
