// Package ruleedit finds the edits after which a rule refers to nothing: it selects no object, or has no address to publish. It is pure.
//
// A rule that selects no object can be merely unused, so only the rules from before the edit show whether it is a mistake.
package ruleedit

import (
	"fmt"
	"slices"
	"strings"
)

// Condition is one value of a field of a rule's match, such as one of its ingressClasses. A label has the Value "key=value".
type Condition struct {
	Field string `json:"field"`
	Value string `json:"value"`
}

// Rule is what a rule selects. externalDNSFilters is a Rule without a View.
type Rule struct {
	View       string      `json:"view,omitempty"`
	Action     string      `json:"action,omitempty"`
	Conditions []Condition `json:"conditions,omitempty"`

	Index int    `json:"-"` // in the rules of its view
	Path  string `json:"-"` // names its match in messages
}

// id identifies a rule regardless of its position.
func (r Rule) id() uint32 { return hashOf(fmt.Sprintf("%q %q %q", r.View, r.Action, r.Conditions)) }

// equals compares the fields that id hashes. Each synchronization compares all rules, and this is much faster than formatting them.
func (r Rule) equals(other Rule) bool {
	return r.View == other.View && r.Action == other.Action && slices.Equal(r.Conditions, other.Conditions)
}

func (r Rule) drops() bool { return r.Action == "drop" }

// Values returns the values of a field.
func (r Rule) Values(field string) (values []string) {
	for _, c := range r.Conditions {
		if c.Field == field {
			values = append(values, c.Value)
		}
	}
	return values
}

// only returns a rule with a single condition.
func (r Rule) only(c Condition) Rule {
	r.Conditions = []Condition{c}
	return r
}

// textForFieldsOf returns the conditions for the fields that another rule has.
func (r Rule) textForFieldsOf(fields Rule) string {
	var text strings.Builder
	for _, c := range r.Conditions {
		if fields.Values(c.Field) != nil {
			text.WriteString(c.Field + "=" + c.Value + " ")
		}
	}
	return text.String()
}

// selectsTheSame reports whether two rules are for the same objects. Rules for all objects must also have the same action, because most
// views end with one.
func (r Rule) selectsTheSame(other Rule) bool {
	if !slices.Equal(r.Conditions, other.Conditions) {
		return false
	}
	return len(r.Conditions) > 0 || r.Action == other.Action
}

// Objects are the objects of a cluster.
type Objects interface {
	// Selects reports whether a rule matches an object.
	Selects(Rule) bool
	// Affects reports whether an object may have lost its rule through an edit.
	Affects(Dangling) bool
	// Values returns the values that objects have for a field, as far as they are known.
	Values(field string) []string
}
