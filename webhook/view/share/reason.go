package share

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/spokedns/spokedns/webhook/backend"
)

// Reason returns for users why a unit of HeartbeatMonitor.Due changes the answer of its host.
func (z *Zone) Reason(unit []backend.Change) string {
	if txt := unit[0]; txt.New != nil && txt.New.Same(txt.Old) {
		return "the zone had other records than the clusters have stored"
	}
	var reasons []string
	if before := z.Names[hostOfUnit(unit)]; before != nil {
		for _, c := range z.clustersIn(unit) {
			switch was := before.recordsOf(c.Cluster); {
			case c.Excluded && !was.Excluded && c.Cluster == z.registry.Owner():
				reasons = append(reasons, "cluster "+c.Cluster+" no longer serves the name")
			case c.Excluded && !was.Excluded:
				reasons = append(reasons, "cluster "+c.Cluster+" has no heartbeat")
			case was.Excluded && !c.Excluded:
				reasons = append(reasons, "cluster "+c.Cluster+" serves the name again")
			case !c.Excluded && c.Priority != was.Priority:
				reasons = append(reasons, fmt.Sprintf("cluster %s has priority %d now", c.Cluster, c.Priority))
			}
		}
	}
	return cmp.Or(strings.Join(reasons, ", and "), "the answer follows from the records and the health of all clusters")
}
