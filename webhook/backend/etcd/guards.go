package etcd

import (
	"context"
	"slices"
	"strings"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

// removeGuards deletes the guards of names that have no more records below them, beginning with the longest names. A guard is a key that
// keeps CoreDNS from answering for a name with the records below it. Unnecessary guards do no harm, so after an error they remain until the
// next attempt.
func (a *apply) removeGuards(ctx context.Context) {
	if len(a.deletedNames) == 0 {
		return
	}
	// The zone's copy must contain our deletions before it can show which guards are unnecessary.
	if err := a.zone.waitFor(ctx, a.conn, a.rev); err != nil {
		return
	}
	for _, level := range a.zone.idleGuards(a.deletedNames) {
		for names := range slices.Chunk(level, maxOps/2) { // each name needs two conditions
			if err := a.deleteGuardsIfAlone(ctx, names); err != nil {
				return
			}
		}
	}
}

// deleteGuardsIfAlone deletes the guards of names in one transaction, on condition that each guard is the only key below its name.
func (a *apply) deleteGuardsIfAlone(ctx context.Context, names []string) error {
	var compares []*pb.Compare
	var ops []*pb.RequestOp
	for _, name := range names {
		key := a.zone.guardKey(name)
		nextPossibleKey := key + "\x00"
		dir := a.zone.path(name)
		beforeGuard := span{first: dir + "/", end: key}
		afterGuard := span{first: nextPossibleKey, end: dir + "0"} // "0" is the byte after "/"
		compares = append(compares, beforeGuard.isEmpty(), afterGuard.isEmpty())
		ops = append(ops, deleteOp(key))
	}
	_, err := a.conn.commit(ctx, compares, ops)
	return err
}

// idleGuards returns the unnecessary guards of the names and their parents, grouped by depth, the longest names first.
func (z *zone) idleGuards(names []string) [][]string {
	z.mu.Lock()
	defer z.mu.Unlock()
	if z.replica == nil {
		return nil
	}

	depths := map[int][]string{}
	seen := map[string]bool{}
	consider := func(name string) {
		_, hasGuard := z.replica.guards[name]
		if hasGuard && !seen[name] && !z.replica.needsGuard(name) {
			depth := strings.Count(name, ".")
			depths[depth] = append(depths[depth], name)
		}
		seen[name] = true
	}
	for _, name := range names {
		consider(name)
		// The type only matters for the apex, whose addresses are stored at apex.dns.<zone>. typeA includes the names above that path.
		z.forEachParent(name, typeA, consider)
	}

	const maxDepth = 128 // no name has more labels
	var out [][]string
	for depth := maxDepth; depth >= 0; depth-- {
		if len(depths[depth]) > 0 {
			out = append(out, depths[depth])
		}
	}
	return out
}
