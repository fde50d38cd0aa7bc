package view

import (
	"strings"
	"time"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy"
)

// Notice is information for the users of an object about a name that it requests.
type Notice struct {
	Object     claim.Ref
	View, Host string
	// State says what the notice is about:
	//   - Held, Refused, LeftAlone, Dropped: the name is in this state.
	//   - Published: settings of the object are ignored.
	//   - Unasked: Host is in no zone.
	//   - Waiting: the object has no address.
	//   - Leaving: the rules exclude a record, but it has not been deleted.
	//   - Foreign: the name is published, but another cluster has it, too.
	State State
	Why   string

	Situation Situation // "" if the notice is only a remark
	Until     time.Time // the end of Delayed, if it is known
	InNoView  bool      // a warning that annotations leave the name in no view
}

// noticesOf returns notices about names that are held, have ignored settings, are in no zone or view, or are newly excluded by a rule.
// All decisions have a Detail.
func noticesOf(decisions []policy.Decision, outside []policy.Outside, dropped []policy.Decision) (notices []Notice) {
	notifyObjects := func(d *policy.Decision, s State, situation Situation, why string) {
		for _, c := range d.Claims {
			notices = append(notices, Notice{Object: c.Ref, View: d.View, Host: d.Host, State: s, Why: why, Situation: situation})
		}
	}
	for i := range decisions {
		d := &decisions[i]
		switch {
		case d.Detail.Suspicious:
			notifyObjects(d, Held, Suspicious, d.Detail.Reason)
		case d.Action == policy.Hold && d.Detail.AwaitsObject:
			notifyObjects(d, Held, Delayed, d.Detail.Reason)
		case d.Action == policy.Hold:
			notifyObjects(d, Held, NeedsCorrection, d.Detail.Reason)
		case d.Detail.InNoView != "":
			state := Dropped
			if d.Action != policy.Drop && d.Rule != policy.NoAddress {
				state = Published
			}
			for _, c := range d.Claims {
				notices = append(notices, Notice{Object: c.Ref, View: d.View, Host: d.Host, State: state, Why: d.Detail.InNoView, InNoView: true})
			}
		case len(d.Detail.Ignored) > 0 && d.Action != policy.Drop:
			notifyObjects(d, Published, "", strings.Join(d.Detail.Ignored, "; "))
		}
	}
	for _, o := range outside {
		notices = appendNotice(notices, o.Object, Notice{Host: o.Host, State: Unasked, Why: "correct the name, or add its zone to zones"})
	}
	for i := range dropped {
		d := &dropped[i]
		why := d.Outcome()
		if d.Rule == policy.NoAddress {
			why += "; " + d.Detail.Note
		}
		notifyObjects(d, Dropped, "", why)
	}
	return notices
}

func noticesOfRefusals(refused []refusal) (notices []Notice) {
	for i := range refused {
		r := &refused[i]
		notice := Notice{View: r.view.Name, Host: r.key.Name, State: Refused, Why: r.key.Type + ": " + r.err.Error(), Situation: r.situation()}
		notices = appendNotice(notices, r.object, notice)
	}
	return notices
}

// appendNotice appends a notice for an object. object is the value of a resource label.
func appendNotice(to []Notice, object string, n Notice) []Notice {
	if ref, ok := claim.ParseRef(object); ok {
		n.Object = ref
		to = append(to, n)
	}
	return to
}
