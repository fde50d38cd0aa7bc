package controller

import (
	"slices"

	"github.com/spokedns/spokedns/internal/edittest"
)

// Edits of whole zones. None of them requests a removal.
const (
	slowRestore     edittest.Operation = "restore slowly"
	retainAndReturn edittest.Operation = "retain and return" // an application is deleted, and synchronized again in waves
	split           edittest.Operation = "split"
)

// splitZone is the name of the DNSRecord app, which an edit makes a zone of its own.
const splitZone = "app." + example

func zoneEdits(setup edittest.Setup, seed uint64) (edits []edittest.Edit) {
	for _, e := range edittest.Generate(setup, seed) {
		if e.Operation == edittest.Restore {
			edits = append(edits, edittest.Edit{Operation: slowRestore, Path: e.Path, Steps: e.Steps})
		}
	}
	isRecord := func(o edittest.Object) bool { return o.Kind == "DNSRecord" }
	for i, zone := range setup {
		if zone.Kind != "DNSZone" {
			continue
		}
		others := slices.Concat(setup[:i], setup[i+1:])
		retained := withField(zone, "spec.deletionPolicy", "Retain")
		for _, name := range []string{zone.Name, zone.Name + "-new"} {
			returned := retained
			returned.Name = name
			// The DNSRecords of the zone leave after it, and come back one by one.
			renaming := edittest.Edit{Operation: edittest.Rename, Object: zone, New: name}
			next := slices.DeleteFunc(slices.Clone(others), func(o edittest.Object) bool { return isRecord(o) && zoneInSetup(o) == zone.Name })
			steps := []edittest.Setup{slices.Concat(others, edittest.Setup{retained}), others, next}
			next = slices.Concat(next, edittest.Setup{returned})
			steps = append(steps, next)
			for _, o := range others {
				if isRecord(o) && zoneInSetup(o) == zone.Name {
					next = slices.Concat(next, withReferences(edittest.Setup{o}, renaming))
					steps = append(steps, next)
				}
			}
			edits = append(edits, edittest.Edit{Operation: retainAndReturn, Object: zone, Path: "as " + name, Steps: steps})
		}
		if zone.Name == "public" {
			child := setup[slices.IndexFunc(setup, func(o edittest.Object) bool { return o.Name == "internal" })]
			child = withField(withField(child, "spec.zoneName", splitZone), "spec.serverSelector.matchLabels.site", "hub")
			child.Name = "child"
			withChild := slices.Concat(setup, edittest.Setup{child})
			edits = append(edits, edittest.Edit{Operation: split, Object: zone, Steps: []edittest.Setup{withChild}})
		}
	}
	return edits
}

// zoneInSetup returns the DNSZone of a DNSRecord in testdata/edits.yaml.
func zoneInSetup(record edittest.Object) string {
	if record.Name == "wiki" {
		return "internal"
	}
	return "public"
}
