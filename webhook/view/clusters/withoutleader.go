package clusters

import (
	"context"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/view/share"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// UpdateWithoutLeader is Update for a replica that may not decide about this cluster's records. It renews the heartbeat, and excludes
// lost clusters. These changes follow from the zone alone, so several replicas can make them, like several clusters.
func (s *SharedNames) UpdateWithoutLeader(ctx context.Context) error {
	limited := *s
	limited.Policies, limited.Objects = unknownObjects{}, unknownObjects{}
	return limited.Update(ctx)
}

// unknownObjects implements Objects and write.Policies for a replica that cannot read the cluster.
type unknownObjects struct{}

func (unknownObjects) SharePolicies(*zones.View) map[string]share.Policy { return nil }

func (unknownObjects) AwaitsObjects() bool { return true }

func (unknownObjects) UnwantedIn(context.Context, *zones.Content, *zones.Snapshot, bool) func(string, []backend.RRset) bool {
	return nil
}
