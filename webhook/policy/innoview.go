package policy

import (
	"slices"
	"strconv"
	"strings"
)

// An annotation can leave a name in no view: webhook-view names a view whose rules drop the object, or webhook-target has an address that
// no view allows. No annotation has that purpose, so users get a warning. Deciding again without the annotations finds every such case.

// placement is an annotation that can change which views publish a name.
type placement struct {
	name string
	text *string // its value among the overrideTexts
}

func (t *overrideTexts) placements() [6]placement {
	return [...]placement{
		{"webhook-view", &t.view}, {"webhook-target", &t.target}, {"webhook-prefer", &t.prefer},
		{hubTarget, &t.hubTarget}, {hubType, &t.hubType}, {scoutTarget, &t.scoutTarget},
	}
}

// disregard removes the placements with these names.
func (t *overrideTexts) disregard(names []string) {
	for _, p := range t.placements() {
		if slices.Contains(names, p.name) {
			*p.text = ""
		}
	}
}

// placementNames returns the names of the placements that any object of the host has.
func (h *host) placementNames() (names []string) {
	for i := range h.requests {
		for _, p := range h.requests[i].texts.placements() {
			if *p.text != "" && !slices.Contains(names, p.name) {
				names = append(names, p.name)
			}
		}
	}
	return names
}

// excludes reports whether the view certainly publishes no address of the host.
func (d *Decision) excludes() bool { return d.Action == Drop || d.Rule == NoAddress }

// warnIfInNoView adds a warning to the decisions of the views that would publish the host without its annotations, if no view publishes it
// with them. decisions has one element for each view whose zones contain the host.
func (h *host) warnIfInNoView(entries []entry, decisions []Decision) {
	for i := range decisions {
		if !decisions[i].excludes() {
			return
		}
	}
	names := h.placementNames()
	if len(names) == 0 {
		return
	}
	publishing := h.publishedWithout(names, entries, decisions)
	if len(publishing) == 0 {
		return
	}

	// If it is not enough to remove any one of the annotations, all are the cause together.
	isNotEnough := func(name string) bool { return len(h.publishedWithout([]string{name}, entries, decisions)) == 0 }
	if causes := slices.DeleteFunc(slices.Clone(names), isNotEnough); len(causes) > 0 {
		names = causes
	}
	warning := h.inNoViewWarning(names, decisions)
	for _, d := range publishing {
		if d.Detail == nil {
			d.Detail = &Detail{}
		}
		d.Detail.InNoView = warning
	}
}

// publishedWithout returns those of the decisions whose views would publish the host if no object had these annotations.
func (h *host) publishedWithout(annotations []string, entries []entry, decisions []Decision) (publishing []*Decision) {
	plain := (&host{disregarded: annotations}).init(h.run, h.name, entries, nothingNoticed)
	var inView hostInView
	for i := range decisions {
		decided, isDecided, err := inView.init(plain, h.run.policy.view(decisions[i].View)).publish(&part{})
		if err != nil || !isDecided { // the error means that the host would be held
			continue
		}
		if d := inView.decision(&decided); d.Action != Hold && !d.excludes() {
			publishing = append(publishing, &decisions[i])
		}
	}
	return publishing
}

func (h *host) inNoViewWarning(annotations []string, decisions []Decision) string {
	return h.describePlacements(annotations) + " leaves the name in no view" + whyExcluded(decisions)
}

// describePlacements returns the annotations with these names, such as `webhook-view "public" of ingress/shop/wiki`.
func (h *host) describePlacements(names []string) string {
	var all []string
	for i := range h.requests {
		req := &h.requests[i]
		for _, p := range req.texts.placements() {
			if *p.text != "" && slices.Contains(names, p.name) {
				all = append(all, p.name+" "+strconv.Quote(*p.text)+" of "+refText(req.claim))
			}
		}
	}
	return strings.Join(all, " with ")
}

// whyExcluded returns the end of the warning: why the views that the annotations leave do not publish the host.
func whyExcluded(decisions []Decision) string {
	var reasons []string
	for i := range decisions {
		switch d := &decisions[i]; {
		case d.Rule == Override:
		case d.Rule == NoAddress && d.Detail != nil:
			reasons = append(reasons, "view "+d.View+": "+d.Detail.Note)
		default:
			reasons = append(reasons, "view "+d.View+": "+d.Outcome())
		}
	}
	if len(reasons) == 0 {
		return ""
	}
	return " (" + strings.Join(reasons, "; ") + ")"
}
