package policy

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/internal/spelling"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy/recordvalue"
	"github.com/spokedns/spokedns/webhook/policy/tree"
)

// Properties of endpoints with overrides. The annotations are "<prefix>webhook-target" and so on.
const (
	propTarget = "webhook/target"
	propView   = "webhook/view"
	propTTL    = "webhook/ttl"
	propShare  = "webhook/share"
	propPrefer = "webhook/prefer"
	propPause  = "webhook/pause"
)

// The prefixes of external-dns's annotations. If an object has an annotation with both, the newer one is used.
const (
	newerPrefix = "external-dns.kubernetes.io/"
	olderPrefix = "external-dns.alpha.kubernetes.io/"
)

// Annotations of the hub-and-spoke operator, which still work after a migration.
const (
	hubTarget = "hub-dns-operator.io/target-hostname"
	hubType   = "hub-dns-operator.io/record-type"
)

// Annotations of bindy's scout, with the same meaning as webhook-target and webhook-ttl.
const (
	scoutTarget = "bindy.firestoned.io/ip"
	scoutTTL    = "bindy.firestoned.io/ttl"
)

// overrideTexts contains the unparsed override annotations of a claim, and its annotation ttl, which external-dns reads, too.
type overrideTexts struct {
	target, view, ttl, share, prefer, pause              string
	hubTarget, hubType, scoutTarget, scoutTTL, recordTTL string
	misspelt                                             string // an unknown annotation that resembles an override, without "webhook-"
	misspeltView                                         string // the value of an annotation that resembles webhook-view
	routeTarget                                          string // the annotation target of a Gateway API route; external-dns ignores it
}

// overrideValues contains the parsed override annotations of a claim.
type overrideValues struct {
	keep            bool
	answer          *answer  // rewrite to these values
	views           []string // publish only in these views; nil: in all
	whyViewsUnknown string   // why the views are unknown, so that the name is held
	ttl             endpoint.TTL
	share           *Share
	order           kindOrder

	bySetID        bool // views follows from the object's set identifiers
	replacesStatus bool // an annotation has set request.targets
}

// fromProperties adds the overrides from an endpoint's properties. If endpoints of one object have different values, the smaller one is
// used, so that the result does not depend on their order.
func (t *overrideTexts) fromProperties(props endpoint.ProviderSpecific) {
	for _, p := range props {
		t.setProperty(p.Name, p.Value)
	}
}

func (t *overrideTexts) setProperty(name, value string) {
	switch name {
	case propTarget:
		t.target = lesser(t.target, value)
	case propView:
		t.view = lesser(t.view, value)
	case propTTL:
		t.ttl = lesser(t.ttl, value)
	case propShare:
		t.share = lesser(t.share, value)
	case propPrefer:
		t.prefer = lesser(t.prefer, value)
	case propPause:
		t.pause = lesser(t.pause, value)
	}
}

// lesser returns the smaller of two strings, ignoring empty ones.
func lesser(a, b string) string {
	switch {
	case a == "":
		return b
	case b == "":
		return a
	}
	return min(a, b)
}

// fromAnnotations adds the overrides from annotations that are not set yet.
func (t *overrideTexts) fromAnnotations(annotations map[string]string) {
	var newer, older overrideTexts
	for key, value := range annotations {
		if name, ok := strings.CutPrefix(key, newerPrefix); ok {
			newer.set(name, value)
		} else if name, ok := strings.CutPrefix(key, olderPrefix); ok {
			older.set(name, value)
		} else if key == hubTarget {
			t.hubTarget = value
		} else if key == hubType {
			t.hubType = value
		} else if key == scoutTarget {
			t.scoutTarget = value
		} else if key == scoutTTL {
			t.scoutTTL = value
		}
	}

	t.target = cmp.Or(t.target, newer.target, older.target)
	t.view = cmp.Or(t.view, newer.view, older.view)
	t.ttl = cmp.Or(t.ttl, newer.ttl, older.ttl)
	t.share = cmp.Or(t.share, newer.share, older.share)
	t.prefer = cmp.Or(t.prefer, newer.prefer, older.prefer)
	t.pause = cmp.Or(t.pause, newer.pause, older.pause)
	t.recordTTL = cmp.Or(newer.recordTTL, older.recordTTL)
	t.misspelt = cmp.Or(newer.misspelt, older.misspelt)
	t.misspeltView = cmp.Or(newer.misspeltView, older.misspeltView)
	t.routeTarget = cmp.Or(newer.routeTarget, older.routeTarget)
}

// set stores an annotation, whose name is given without the prefix of external-dns.
func (t *overrideTexts) set(name, value string) {
	switch name {
	case "webhook-target":
		t.target = value
	case "webhook-view":
		t.view = value
	case "webhook-ttl":
		t.ttl = value
	case "webhook-share":
		t.share = value
	case "webhook-prefer":
		t.prefer = value
	case "webhook-pause":
		t.pause = value
	case "ttl":
		t.recordTTL = value
	case "target":
		t.routeTarget = value
	default:
		// Only similar names are reported, because other webhooks have annotations with this prefix, too.
		written, ok := strings.CutPrefix(name, "webhook-")
		if !ok {
			return
		}
		meant := spelling.Nearest(written, overrideNames())
		// Among several misspellings, max chooses the same one for every order of the annotations.
		if meant != "" {
			t.misspelt = max(t.misspelt, written)
		}
		if meant == "view" {
			t.misspeltView = max(t.misspeltView, value)
		}
	}
}

func overrideNames() []string { return []string{"target", "view", "ttl", "share", "prefer", "pause"} }

const switchedOff = "this override is switched off"

// readOverrides parses the overrides of a claim. Invalid ones are ignored and reported. The annotations in disregarded are not read.
func (req *request) readOverrides(p *Policy, disregarded []string) {
	req.texts.fromAnnotations(req.claim.Annotations)
	if len(disregarded) > 0 {
		req.texts.disregard(disregarded)
	}
	if req.texts == (overrideTexts{}) {
		return
	}
	req.reportIneffective()

	enabled := p.overrides
	switch {
	case enabled.target:
		req.readHubAnnotations()
	case req.texts.hubTarget != "":
		req.ignore(hubTarget, req.texts.hubTarget, switchedOff)
	case req.texts.hubType != "":
		req.ignore(hubType, req.texts.hubType, switchedOff)
	}
	if enabled.scout { // first, so that webhook-target and webhook-ttl take precedence
		req.applyOverride(scoutTarget, req.texts.scoutTarget, enabled.target, p.parseTarget)
		req.applyOverride(scoutTTL, req.texts.scoutTTL, enabled.ttl, parseTTL)
	}

	req.applyOverride("webhook-target", req.texts.target, enabled.target, p.parseTarget)
	req.applyOverride("webhook-view", req.texts.view, enabled.view, p.parseView)
	// With "webhook-veiw: internal", the name is held. If the annotation were only ignored, all views would publish the name.
	isView := func(name string) bool { return slices.Contains(p.viewNames, name) }
	if enabled.view && req.texts.view == "" && slices.ContainsFunc(words(req.texts.misspeltView), isView) {
		req.overrides.whyViewsUnknown = "a misspelt annotation names the view " + strconv.Quote(req.texts.misspeltView) +
			"; it must be webhook-view"
	}
	req.applyOverride("webhook-ttl", req.texts.ttl, enabled.ttl, parseTTL)
	req.applyOverride("webhook-share", req.texts.share, enabled.share, parseShare)
	req.applyOverride("webhook-prefer", req.texts.prefer, enabled.prefer, parsePrefer)

	// external-dns's own annotation ttl is no override, but has the same format.
	if !req.usesProperties() { // neither a DNSEndpoint nor an unwatched object
		req.ttl = AnnotatedTTL(req.texts.recordTTL)
	}
}

// AnnotatedTTL returns the TTL for a value of external-dns's annotation ttl, or 0.
func AnnotatedTTL(text string) endpoint.TTL {
	var parsed overrideValues
	_ = parseTTL(&parsed, text) // external-dns reports errors in this annotation
	return parsed.ttl
}

// reportIneffective reports the annotations of a claim that look like overrides, but have no effect.
func (req *request) reportIneffective() {
	if name := req.texts.misspelt; name != "" {
		meant := spelling.Nearest(name, overrideNames())
		req.ignore("webhook-"+name, "", "no such annotation is known; did you mean webhook-"+meant+"?")
	}

	text := req.texts.routeTarget
	isRouteWithTarget := text != "" && strings.HasPrefix(claim.Source(req.claim.Kind), "gateway-")
	isOther := func(target string) bool { return !slices.Contains(req.claim.Targets, strings.TrimSuffix(target, ".")) }
	if isRouteWithTarget && slices.ContainsFunc(words(text), isOther) { // many routes repeat the target of their Gateway
		req.ignore("target", text, "external-dns reads this annotation from the Gateway only; use "+newerPrefix+"webhook-target")
	}
}

// applyOverride parses one override into req.overrides, or reports why it is ignored. parse returns why the text is invalid, or "".
func (req *request) applyOverride(name, text string, enabled bool, parse func(*overrideValues, string) (why string)) {
	switch {
	case text == "":
		return
	case !enabled:
		req.ignore(name, text, switchedOff)
	default:
		if why := parse(&req.overrides, text); why != "" {
			req.ignore(name, text, why)
		}
	}
}

func (req *request) ignore(name, text, why string) {
	if text != "" {
		text = " " + strconv.Quote(text)
	}
	req.ignored = append(req.ignored, refText(req.claim)+": "+keyIn(req.claim, name)+text+": "+why)
}

// words splits a list at commas and white space.
func words(s string) []string {
	return strings.FieldsFunc(s, func(c rune) bool { return c == ',' || c == ' ' || c == '\t' || c == '\n' })
}

// parseTarget parses "keep", the name of a target, addresses, or one host name.
func (p *Policy) parseTarget(values *overrideValues, text string) (why string) {
	list := words(text)
	if len(list) == 1 {
		if list[0] == string(Keep) {
			values.keep, values.answer = true, nil
			return ""
		}
		if a := p.targets[list[0]]; a != nil {
			values.keep, values.answer = false, a
			return ""
		}
	}

	a, bad, err := parseAnswer(list)
	switch {
	case len(list) == 0:
		return "names nothing"
	case err != nil:
		return strconv.Quote(list[bad]) + ` is neither "keep" nor a configured target, so it ` + err.Error()
	}
	values.keep, values.answer = false, a
	return ""
}

// parseView parses a list of views in which the claim is published, and reports unknown views. If the list has no known view, the host is
// held, so that a misspelt view neither deletes records nor publishes an internal name on the Internet.
func (p *Policy) parseView(values *overrideValues, text string) (why string) {
	var unknown []string
	for _, name := range words(text) {
		if slices.Contains(p.viewNames, name) {
			values.views = append(values.views, name)
		} else {
			unknown = append(unknown, name)
		}
	}
	if len(unknown) > 0 {
		why = "no such view: " + strings.Join(unknown, ", ") + " (there are " + strings.Join(p.viewNames, ", ") + ")"
	}
	if values.views == nil {
		values.whyViewsUnknown = "webhook-view " + strconv.Quote(text) + ": " + cmp.Or(why, "must be one of "+strings.Join(p.viewNames, ", "))
		return "" // the annotation is not reported as ignored, because it holds the name
	}
	return why
}

// parseTTL parses seconds or a Go duration.
func parseTTL(values *overrideValues, text string) (why string) {
	text = strings.TrimSpace(text)
	ttl, err := time.ParseDuration(text)
	if n, numErr := strconv.ParseInt(text, 10, 32); numErr == nil {
		ttl = time.Duration(n) * time.Second
		err = nil
	}
	if err != nil || ttl < time.Second || ttl > backend.MaxTTL {
		return "must be seconds or a duration like 5m, from 1s to 2147483647s"
	}
	values.ttl = seconds(ttl)
	return ""
}

// parseShare parses true, false, or the cluster's priority.
func parseShare(values *overrideValues, text string) (why string) {
	text = strings.TrimSpace(text)
	share := &Share{}
	if n, err := strconv.Atoi(text); err == nil && n > 0 {
		share.Mode, share.Priority = ShareFirst, n
	} else if share.SetWord(text) != nil {
		return "must be true, false, or the priority of this cluster, from 1"
	}
	values.share = share
	return ""
}

// readHubAnnotations applies the annotations of the hub-and-spoke operator. A host name is published as a CNAME and not rewritten. The same
// applies to the name of a load balancer if the record type is CNAME. An address replaces the object's own.
func (req *request) readHubAnnotations() {
	text, typ := req.texts.hubTarget, req.texts.hubType
	wantsCNAME := strings.EqualFold(strings.TrimSpace(typ), endpoint.RecordTypeCNAME)
	if text == "" {
		if !wantsCNAME {
			return
		}
		if len(req.targets) == 0 || slices.ContainsFunc(req.targets, isAddress) {
			req.ignore(hubType, typ, "a CNAME points to a host name, and the object has none")
		} else {
			req.overrides.keep = true
		}
		return
	}

	kind, value, err := recordvalue.ParseTarget(text)
	switch {
	case err != nil:
		req.ignore(hubTarget, text, err.Error())
	case kind == endpoint.RecordTypeCNAME:
		req.overrides.answer = &answer{name: value, Value: tree.Value{Host: value}}
	case wantsCNAME:
		req.ignore(hubType, typ, "the target is an address, and a CNAME points to a host name")
		fallthrough
	default:
		req.overrides.replacesStatus = true
		req.statusTargets = req.targets
		req.targets = []string{value}
	}
}
