package policy

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"slices"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy/retention"
	"github.com/spokedns/spokedns/webhook/policy/ruleedit"
	"github.com/spokedns/spokedns/webhook/stored"
)

// encodedConfig is a Config together with what its JSON omits.
type encodedConfig struct {
	Config              Config `json:"config"`
	HasDefaultAddresses []bool `json:"hasDefaultAddresses"` // for each view
}

// Encode returns the configuration for Decode. It has no credentials.
func (p *Policy) Encode() []byte {
	c := encodedConfig{Config: p.config}
	for _, v := range p.config.Views {
		c.HasDefaultAddresses = append(c.HasDefaultAddresses, v.HasDefaultAddresses)
	}
	var out bytes.Buffer
	w := gzip.NewWriter(&out)
	_ = json.NewEncoder(w).Encode(c) // neither a Config nor a buffer can fail
	_ = w.Close()
	return out.Bytes()
}

// Decode returns the Policy for a result of Encode.
func Decode(encoded []byte) (*Policy, error) {
	r, err := gzip.NewReader(bytes.NewReader(encoded))
	if err != nil {
		return nil, err
	}
	var c encodedConfig
	if err := json.NewDecoder(r).Decode(&c); err != nil {
		return nil, err
	}
	for i := range min(len(c.Config.Views), len(c.HasDefaultAddresses)) {
		c.Config.Views[i].HasDefaultAddresses = c.HasDefaultAddresses[i]
	}
	return New(c.Config)
}

// NamesFingerprint returns a text that changes with the section names.
func (p *Policy) NamesFingerprint() string { return "names-" + stored.Fingerprint(p.config.Names) }

// Selections returns what the rules and filters select.
func (p *Policy) Selections() []ruleedit.Rule { return p.selections }

// Former is an earlier configuration, applied to the present objects.
type Former struct {
	parts   Parts
	current *Policy
}

// Before returns p as a predecessor of the current configuration. f are the facts of the current one.
func (p *Policy) Before(current *Policy, f Facts) Former {
	f.Dangling, f.Covers, f.Unreadable, f.IsPublic = nil, nil, nil, onlyFor(current, f.IsPublic)
	f.Published, f.RecordObject, f.Local, f.Encrypted, f.Reverted = nil, nil, nil, nil, nil
	return Former{p.InParts(f), current}
}

// onlyFor limits a fact about views to those that a configuration has.
func onlyFor(p *Policy, fact func(view, name string) bool) func(view, name string) bool {
	return func(view, name string) bool {
		return fact != nil && slices.Contains(p.viewNames, view) && fact(view, name)
	}
}

// Publishes reports whether the former rules may publish a record of a current view. requester is its resource label.
func (f Former) Publishes(viewName, name, typ, requester string) bool {
	r := f.parts.run
	isItsView := func(v view) bool { return v.name == viewName }
	if !slices.Contains(r.policy.viewNames, viewName) { // it may have been renamed
		isItsView = func(v view) bool { return !slices.Contains(f.current.viewNames, v.name) }
	}
	hasZone := func(v *view) bool {
		return slices.ContainsFunc(v.zones, func(zone string) bool { return backend.InZone(name, zone) })
	}
	i := slices.IndexFunc(r.policy.views, isItsView)
	if i < 0 || len(r.policy.views[i].zones) > 0 && !hasZone(&r.policy.views[i]) && hasZone(f.current.view(viewName)) {
		return false
	}
	v := r.viewFor(&r.policy.views[i], name)
	if slices.Contains(r.policy.listed[name], v.name) {
		return true
	}

	h := f.parts.host.init(r, name, nil, nothingNoticed)
	if h.plain != nil {
		h = f.parts.inView.init(h, v).host
	}
	requests := h.requests
	if ref, _ := claim.ParseRef(requester); len(requests) == 0 && ref != configurationRef() {
		req, exists := r.requestByRef(ref, name)
		if !exists {
			return true
		}
		requests = []request{req}
	}
	return slices.ContainsFunc(requests, func(req request) bool {
		inView := requestInView{request: h.alone(&req), host: h, view: v}
		if req.refused || inView.refused || req.selection != selected || inView.ruling(retention.TypeGroup(typ)).Result == retention.Excluded {
			return false
		}
		neverGetsAddress := req.claim.LacksAddress(name) && !req.claim.Awaits(name)
		return !neverGetsAddress || inView.possibleOutcomes(nil)[0].evenWithoutAddress
	})
}
