package policy

import (
	"cmp"
	"slices"

	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/spokedns/spokedns/internal/setting"
	"github.com/spokedns/spokedns/webhook/policy/combine"
)

// Object selects the Kubernetes object whose addresses a target has.
type Object struct {
	Namespace string `yaml:"namespace" help:"namespace of the object"`
	Name      string `yaml:"name" help:"name of the object"`
}

// Follows returns the object whose addresses the target has, and its kind: "service" or "gateway". It returns nil for other targets.
func (t Target) Follows() (kind string, object *Object) {
	switch {
	case t.Service != nil:
		return "service", t.Service
	case t.Gateway != nil:
		return "gateway", t.Gateway
	}
	return "", nil
}

func (o *Object) validate(path string, errs *setting.Errors) {
	if len(validation.IsDNS1123Label(o.Namespace)) > 0 {
		errs.Add(path+".namespace", o.Namespace, "must be the name of a namespace: lower-case letters, digits and hyphens")
	}
	if len(validation.IsDNS1123Subdomain(o.Name)) > 0 {
		errs.Add(path+".name", o.Name, `must be the name of the object: lower-case letters, digits, "-" and "."`)
	}
}

// ObjectAddresses are the last known addresses of the object that a target follows.
type ObjectAddresses struct {
	Values  []string // canonical addresses, or one host name; empty: none was ever known
	Problem string   // why they are unknown, or may be outdated
	IsGone  bool     // the object was read, and does not exist or has no address
	// Combined is set for a combined target. Values are then those that do not depend on an object, and IsGone means that no member works.
	Combined *combine.Node
}

func (o ObjectAddresses) whyUnknown(target string) string {
	return "the address of target " + target + " is unknown: " + cmp.Or(o.Problem, "nothing has been read yet")
}

// addressesOf returns what a target follows. It is the same for all names of a run.
func (r *run) addressesOf(target string) ObjectAddresses {
	current, isCached := r.objects[target]
	if !isCached && r.facts.Addresses != nil {
		current = r.facts.Addresses(target)
		r.objects[target] = current
	}
	return current
}

// followed returns the current values of a target that follows an object, and a message if they may be outdated.
func (r *run) followed(a *answer) (values *answer, note string) {
	current := r.addressesOf(a.name)
	if len(current.Values) == 0 {
		return &answer{invalid: current.whyUnknown(a.name)}, ""
	}
	if current.Problem != "" {
		note = "target " + a.name + " keeps its last address: " + current.Problem
	}
	values = answerOf(slices.Clone(current.Values))
	values.name, values.checked = a.name, a.checked
	return values, note
}
