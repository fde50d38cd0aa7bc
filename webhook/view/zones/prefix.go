package zones

import (
	"context"
	"fmt"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/internal/ownername"
	"github.com/spokedns/spokedns/webhook/backend"
)

// misnamed describes records whose ownership records external-dns does not find, because it had another prefix when it created them.
type misnamed struct {
	records int
	affix   ownername.Affix // the flags with which external-dns finds them
	example string          // the name of one of the ownership records
}

func (m misnamed) String() string {
	return fmt.Sprintf("%d names have ownership records with another prefix, such as %s, so external-dns cannot update or delete them. "+
		"Set %s", m.records, m.example, m.affix.Advice())
}

// findMisnamed finds the records of a zone whose ownership records do not have the names that the settings of external-dns produce.
func (r *Records) findMisnamed(content *Content) (found misnamed) {
	for i := range content.RRsets {
		set := &content.RRsets[i]
		ownershipRecord := r.ownershipRecord(content.View, set.Key)
		if ownershipRecord == nil || isOwnershipRecord(set) {
			continue
		}
		if r.registry.IsOtherOwner(OwnerIDIn(ownershipRecord)) || r.externalDNSLooksAt(ownershipRecord.Name, set, content.Zone) {
			continue
		}
		found.records++
		if ownershipRecord.Name > found.example { // the same example for any order of the listing
			found.example, found.affix = ownershipRecord.Name, r.ownershipRecordWithOtherName(content.View, set.Key).affix
		}
	}
	return found
}

// externalDNSLooksAt reports whether external-dns finds the ownership record of set under a name.
func (r *Records) externalDNSLooksAt(name string, set *backend.RRset, zone string) bool {
	if name == r.registry.TextName(set.Name, set.Type) {
		return true
	}
	// external-dns still reads two forms that its older releases wrote.
	isApexWithoutType := set.Name == zone && name == r.registry.UntypedTextName(set.Name)
	isAliasAsCNAME := set.Alias() && name == r.registry.TextName(set.Name, endpoint.RecordTypeCNAME)
	return isApexWithoutType || isAliasAsCNAME
}

// checkPrefixes logs a warning about misnamed ownership records when a zone is listed for the first time. It checks such a zone again until
// they are gone.
func (z *Lister) checkPrefixes(ctx context.Context, next, last *Snapshot) {
	for i := range next.Contents {
		content := &next.Contents[i]
		before := last.At(content.ViewZone, i)
		if before != nil && !needsAnotherPrefixCheck(before, content) {
			content.misnamed = before.misnamed
			continue
		}
		content.misnamed = next.findMisnamed(content)
		isNew := before == nil || before.misnamed != content.misnamed
		if content.misnamed.records > 0 && isNew {
			z.Log.WarnContext(ctx, content.misnamed.String(), "view", content.View.Name, "zone", content.Zone)
		}
	}
}

func needsAnotherPrefixCheck(before, now *Content) bool {
	return before.misnamed.records > 0 && !sameSlice(before.RRsets, now.RRsets)
}
