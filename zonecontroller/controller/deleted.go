package controller

import (
	"context"
	"slices"

	"github.com/spokedns/spokedns/webhook/backend"
)

// A deleted RRset leaves the ledger, so it would look foreign if a backup of a primary brings it back. So the checkpoint has digests of the
// versions that the controller has last deleted or replaced.

// maxFormerVersions limits the size of the checkpoint.
const maxFormerVersions = 1000

func digestOf(set *backend.RRset) string {
	const length = 12
	return newMark("", "", set).Name[:length]
}

// noteFormerVersions remembers our RRsets that the primaries have deleted or replaced.
func (o *ownership) noteFormerVersions(primaries []*primary) {
	for _, p := range primaries {
		for _, c := range p.changes {
			if c.Old == nil || sameValues(c.Old, c.New) || !p.updated || p.failed[c.Key()] != nil || !o.has(c.Key()) {
				continue
			}
			if digest := digestOf(c.Old); !slices.Contains(o.formerVersions, digest) {
				o.formerVersions = append(slices.Clip(o.formerVersions[max(0, len(o.formerVersions)-maxFormerVersions+1):]), digest)
			}
		}
	}
}

// reclaimRestored adds former versions to the ledger again if a primary has got them from a backup, so that they are deleted again.
// One that a primary has without a restore was written by another program, and is forgotten.
func (o *ownership) reclaimRestored(ctx context.Context, primaries []*primary) error {
	if len(o.formerVersions) == 0 {
		return nil
	}
	isFormer := make(map[string]bool, len(o.formerVersions))
	for _, digest := range o.formerVersions {
		isFormer[digest] = true
	}
	restored := map[string]backend.Key{}
	for _, p := range primaries {
		for key, set := range foreignSets(p.live, o.has) {
			if digest := digestOf(set); p.rolledBack {
				restored[digest] = key
			} else {
				delete(isFormer, digest)
			}
		}
	}
	o.formerVersions = slices.DeleteFunc(slices.Clone(o.formerVersions), func(digest string) bool { return !isFormer[digest] })

	var keys []backend.Key
	for digest, key := range restored {
		if isFormer[digest] {
			keys = append(keys, key)
		}
	}
	if len(keys) == 0 {
		return nil
	}
	return o.add(ctx, keys)
}
