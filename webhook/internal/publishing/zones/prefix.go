package zones

import (
	"context"
	"fmt"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/ownership"
)

// misnamed describes records whose ownership records external-dns does not find, because it had another prefix when it created them.
type misnamed struct {
	records int
	prefix  string // the prefix with which external-dns finds them
	example string // the name of one of the ownership records
}

func (m misnamed) String() string {
	return fmt.Sprintf("%d names have ownership records with another prefix, such as %s, so external-dns cannot update or delete them. "+
		"Set --txt-prefix and externalDNS.txtPrefix to %q", m.records, m.example, m.prefix)
}

// findMisnamed finds the records of a zone whose ownership records do not have the names that the settings of external-dns produce.
func (r *Records) findMisnamed(l *Content) (found misnamed) {
	for i := range l.RRsets {
		k := l.RRsets[i].Key
		record := r.OwnershipRecord(l.View, k)
		if record == nil || r.registry.Doubts(OwnerOf(record)) || OwnerOf(&l.RRsets[i]) != "" ||
			record.Name == r.registry.TextName(k.Name, k.Type) {
			continue
		}
		isOfOldApex := k.Name == l.Zone && record.Name == r.registry.UntypedTextName(k.Name)
		isOfOldAlias := l.RRsets[i].Alias() && record.Name == r.registry.TextName(k.Name, endpoint.RecordTypeCNAME)
		if isOfOldApex || isOfOldAlias {
			continue // external-dns still reads these forms
		}
		found.records++
		found.prefix, found.example = ownership.Prefix(record.Name, k.Name, k.Type), max(found.example, record.Name)
	}
	return found
}

// checkPrefixes logs a warning about misnamed ownership records when a zone is listed for the first time. It checks such a zone again until
// they are gone.
func (z *Lister) checkPrefixes(ctx context.Context, next, last *Snapshot) {
	for i := range next.Contents {
		l := &next.Contents[i]
		before := last.At(l.ViewZone, i)
		if before != nil && (before.misnamed.records == 0 || sameSlice(before.RRsets, l.RRsets)) {
			l.misnamed = before.misnamed
			continue
		}
		if l.misnamed = next.findMisnamed(l); l.misnamed.records > 0 && (before == nil || before.misnamed != l.misnamed) {
			z.Log.WarnContext(ctx, l.misnamed.String(), "view", l.View.Name, "zone", l.Zone)
		}
	}
}
