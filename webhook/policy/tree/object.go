package tree

import names "k8s.io/apimachinery/pkg/util/validation"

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

// object is the kind of a target with service or gateway.
type object struct {
	kind string
	*Object
}

func (o object) traits() Traits {
	return Traits{Text: "the addresses of " + o.kind + " " + o.Namespace + "/" + o.Name, IsRead: true, MayBePrivate: true}
}

func (o object) validate(v validation) {
	if len(names.IsDNS1123Label(o.Namespace)) > 0 {
		v.Add(v.path+".namespace", o.Namespace, "must be the name of a namespace: lower-case letters, digits and hyphens")
	}
	if len(names.IsDNS1123Subdomain(o.Name)) > 0 {
		v.Add(v.path+".name", o.Name, `must be the name of the object: lower-case letters, digits, "-" and "."`)
	}
}

func (object) derive(n *Node, q query) Value { return n.valueOfSource(q) }
