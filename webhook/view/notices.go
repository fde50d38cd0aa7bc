package view

import (
	"strings"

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
	//   - Leaving: the rules exclude a record, but it has not been deleted.
	//   - Foreign: the name is published, but another cluster has it, too.
	State State
	Why   string
}

// noticesOf returns notices about names that are held, have ignored settings, are in no zone, or are newly excluded by a rule.
func noticesOf(decisions []policy.Decision, outside []policy.Outside, dropped []policy.Decision) (notices []Notice) {
	notifyObjects := func(d *policy.Decision, s State, why string) {
		for _, c := range d.Claims {
			notices = append(notices, Notice{c.Ref, d.View, d.Host, s, why})
		}
	}
	for i := range decisions {
		d := &decisions[i]
		switch {
		case d.Detail == nil:
			continue
		case d.Action == policy.Hold:
			notifyObjects(d, Held, d.Detail.Reason)
		case len(d.Detail.Ignored) > 0 && d.Action != policy.Drop:
			notifyObjects(d, Published, strings.Join(d.Detail.Ignored, "; "))
		}
	}
	for _, o := range outside {
		notices = appendNotice(notices, o.Object, "", o.Host, Unasked, "add its zone to zones to publish it from here")
	}
	for i := range dropped {
		d := &dropped[i]
		why := d.Outcome()
		if d.Rule == policy.NoAddress {
			why += "; " + d.Detail.Note
		}
		notifyObjects(d, Dropped, why)
	}
	return notices
}

func noticesOfRefusals(refused []refusal) (notices []Notice) {
	for i := range refused {
		r := &refused[i]
		notices = appendNotice(notices, r.object, r.view.Name, r.key.Name, Refused, r.key.Type+": "+r.err.Error())
	}
	return notices
}

// appendNotice appends a notice. object is the value of a resource label.
func appendNotice(to []Notice, object, view, host string, s State, why string) []Notice {
	if ref, ok := claim.ParseRef(object); ok {
		to = append(to, Notice{ref, view, host, s, why})
	}
	return to
}
