package status

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/view/history"
	"github.com/spokedns/spokedns/webhook/view/share"
)

// maxOrigins is the number of objects that origins describes.
const maxOrigins = 10

// origins describes the parts of a host's objects that are easy to overlook as the cause of its records.
func origins(objects []*claim.Claim, host string) (all []string) {
	hasOtherTargets := func(c *claim.Claim) bool { return !slices.Equal(c.TargetsOf(host), objects[0].TargetsOf(host)) }
	differ := slices.ContainsFunc(objects, hasOtherTargets)
	for _, c := range objects[:min(len(objects), maxOrigins)] {
		facts := annotationFacts(c)
		if targets := c.TargetsOf(host); differ && len(targets) > 0 {
			facts = append(facts, fmt.Sprintf("is one of %d objects with this name, and requests %s", len(objects), strings.Join(targets, " ")))
		}
		if c.IsTerminating {
			facts = append(facts, "was deleted, but requests the name until its finalizers are removed")
		}
		if slices.Contains(c.OnlyInTLS, host) {
			facts = append(facts, "has this name only in spec.tls")
		}
		switch {
		case c.ServiceType == "NodePort" && c.Targets == nil:
			facts = append(facts, "has the type NodePort, so it requests the addresses of nodes")
		case c.ServiceType == "ExternalName":
			facts = append(facts, "has the type ExternalName, so it requests a CNAME for its externalName")
		case c.HasDefaultClass && c.IngressClass != "":
			facts = append(facts, "has no class, so the default class "+c.IngressClass+" applies")
		}
		for _, fact := range facts {
			all = append(all, c.String()+" "+fact)
		}
	}
	return all
}

func annotationFacts(c *claim.Claim) (facts []string) {
	if len(c.Annotations) == 0 { // plan explains every name, and most objects have none
		return nil
	}
	// The annotations that affect records, each with an optional remark for the end of its sentence.
	effects := map[string]string{
		"target":            ", which external-dns uses instead of its status. The rules apply to that address",
		"internal-hostname": ", whose names get the cluster IP",
		"ttl":               "",
		"set-identifier":    "",
		"webhook-target":    "",
		"webhook-view":      "",
		"webhook-ttl":       "",
	}
	if strings.HasPrefix(claim.Source(c.Kind), "gateway-") || c.Kind == "crd" {
		delete(effects, "target")
	}
	if c.Kind != "service" {
		delete(effects, "internal-hostname")
	}
	for _, key := range slices.Sorted(maps.Keys(c.Annotations)) {
		prefix, name, _ := strings.Cut(key, "/")
		if effect, affectsRecords := effects[name]; affectsRecords && strings.HasPrefix(prefix, "external-dns.") {
			facts = append(facts, fmt.Sprintf("has the annotation %s=%.100q%s", key, c.Annotations[key], effect))
		}
	}
	return facts
}

// undoneEdits describes the last change of a name, if it has restored the values of the one before. A mere repetition of that change
// does not count: both the webhook and external-dns can write a new address.
func (k *knowledge) undoneEdits(changes []history.Change) []string {
	if len(changes) == 0 || len(changes[0].New) == 0 { // the latest change is first, and a deletion has no new values
		return nil
	}
	last, earlier := changes[0], changes[1:]
	i := slices.IndexFunc(earlier, func(c history.Change) bool { return c.Type == last.Type && c.SetID == last.SetID })
	if i < 0 || !slices.Equal(earlier[i].New, last.New) {
		return nil
	}
	if last.By == share.Owner || earlier[i].By == share.Owner { // other clusters change the answer, too
		return nil
	}
	if isRepeated := last.Old != nil && slices.Equal(earlier[i].Old, last.Old); isRepeated || slices.Equal(last.Old, last.New) {
		return nil
	}
	return []string{"a person or another program has changed the record in the zone, and external-dns has undone that. " +
		"To change it, use the annotation " + k.Rules.AnnotationKey("target") + ". To keep a manual edit, use " +
		k.Rules.AnnotationKey("webhook-pause")}
}
