package checkpoint

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"github.com/spokedns/spokedns/zonecontroller/internal/recall"
)

// deletionsSize is the room for deleted DNSRecords in the first ConfigMap. It is enough for about 1,500 with one address each.
const deletionsSize = 128 << 10

// FittingDeletions returns as many deletions as a checkpoint has room for, in the form in which they are read, or nil if there are none.
// The earliest come first, because the deletion limit keeps the later records of a large deletion in the zone.
func FittingDeletions(all recall.State) recall.State {
	if len(all) == 0 {
		return nil
	}
	ids := slices.SortedFunc(maps.Keys(all), func(a, b types.NamespacedName) int {
		return cmp.Or(all[a].At.Compare(all[b].At), strings.Compare(a.Namespace, b.Namespace), strings.Compare(a.Name, b.Name))
	})
	fitting, size := recall.State{}, 0
	for _, id := range ids {
		d := recall.Deletion{Set: all[id].Set, At: time.Unix(all[id].At.Unix(), 0)}
		if size += len(formatDeletion(id, d)); size > deletionsSize {
			break
		}
		fitting[id] = d
	}
	return fitting
}
