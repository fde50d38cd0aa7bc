package policy

import (
	"strconv"
	"strings"

	"github.com/spokedns/spokedns/webhook/claim"
)

// pauses reports whether a value of the annotation webhook-pause holds names. Any text except a negation does, such as a reason.
func pauses(text string) bool {
	switch strings.ToLower(strings.TrimSpace(text)) {
	case "", "false", "no", "off", "0":
		return false
	}
	return true
}

// isPaused reports whether the object holds its names. An object that external-dns ignores, or that may not use a name, has no effect. A
// local view ignores the annotation, because a new replica would have no records to hold.
func (req *requestInView) isPaused() bool {
	hasEffect := !req.refused && req.selection == selected
	return req.texts.pause != "" && pauses(req.texts.pause) && hasEffect && !req.host.run.isLocal(req.view.name)
}

func (req *requestInView) pauseReason() string {
	reason := refText(req.claim) + " is paused by its annotation " + keyIn(req.claim, "webhook-pause") + " " +
		strconv.Quote(req.texts.pause) + ", so the records stay as they are until you remove it"
	if req.danglingEdit != nil {
		reason += "; " + req.danglingEdit.String()
	}
	return reason
}

// pausedBy returns an object that pauses the host in the view, or nil.
func (hv *hostInView) pausedBy() *requestInView {
	for _, req := range hv.requests {
		if req.isPaused() && (req.role == standby || !req.isDropped()) { // a standby request counts as dropped, but can still pause the host
			return req
		}
	}
	return nil
}

// IsPaused reports whether an object has the annotation webhook-pause for one of its hosts.
func IsPaused(c *claim.Claim) bool {
	var texts overrideTexts
	texts.fromAnnotations(c.Annotations)
	for _, properties := range c.HostProperties {
		if pauses(properties[propPause]) {
			return true
		}
	}
	return pauses(texts.pause)
}
