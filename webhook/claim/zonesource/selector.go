package zonesource

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/selection"
	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/spokedns/spokedns/internal/setting"
)

// From selects the DNSZones of a view.
type From struct {
	Selector   Selector `yaml:"selector" help:"labels of the DNSZones; default: all DNSZones"`
	Namespaces []string `yaml:"namespaces" help:"namespaces to read them from; default: all"`
}

// Selector is a Kubernetes label selector. An object must meet all its conditions.
type Selector struct {
	MatchLabels      map[string]string `yaml:"matchLabels" help:"labels with the values they must have"`
	MatchExpressions []Requirement     `yaml:"matchExpressions" help:"conditions on labels, all of them"`
}

// Requirement is one condition on a label.
type Requirement struct {
	Key      string   `yaml:"key" help:"the label"`
	Operator string   `yaml:"operator" help:"In, NotIn, Exists or DoesNotExist"`
	Values   []string `yaml:"values" help:"the values of In and NotIn"`
}

// operator returns the operator of package labels, or "" if Operator is invalid.
func (r Requirement) operator() selection.Operator {
	operators := map[string]selection.Operator{
		"In":           selection.In,
		"NotIn":        selection.NotIn,
		"Exists":       selection.Exists,
		"DoesNotExist": selection.DoesNotExist,
	}
	return operators[r.Operator]
}

// Validate reports all invalid settings, as *setting.Error values.
func (f From) Validate() error {
	var errs setting.Errors
	for i, ns := range f.Namespaces {
		if wrong := validation.IsDNS1123Label(ns); len(wrong) > 0 {
			errs.Add(fmt.Sprintf("namespaces[%d]", i), ns, "must be the name of a namespace: lower-case letters, digits and hyphens")
		}
	}
	for key, value := range f.Selector.MatchLabels {
		field := "selector.matchLabels." + key
		if wrong := validation.IsQualifiedName(key); len(wrong) > 0 {
			errs.Add(field, key, "must be the key of a label, like team or example.org/team")
		}
		errs = append(errs, checkLabelValue(field, value))
	}
	for i, r := range f.Selector.MatchExpressions {
		errs = append(errs, setting.Under(fmt.Sprintf("selector.matchExpressions[%d]", i), r.validate()))
	}
	return errors.Join(errs...)
}

func (r Requirement) validate() error {
	var errs setting.Errors
	if wrong := validation.IsQualifiedName(r.Key); len(wrong) > 0 {
		errs.Add("key", r.Key, "must be the key of a label, like team or example.org/team")
	}
	op := r.operator()
	takesValues := op == selection.In || op == selection.NotIn
	switch {
	case op == "":
		errs.Add("operator", r.Operator, "must be In, NotIn, Exists or DoesNotExist")
	case takesValues && len(r.Values) == 0:
		errs.Add("values", "", "must have at least one value with operator "+r.Operator)
	case !takesValues && len(r.Values) > 0:
		errs.Add("values", strings.Join(r.Values, ", "), "must be empty with operator "+r.Operator)
	}
	for i, v := range r.Values {
		errs = append(errs, checkLabelValue(fmt.Sprintf("values[%d]", i), v))
	}
	return errors.Join(errs...)
}

func checkLabelValue(field, value string) error {
	if len(validation.IsValidLabelValue(value)) == 0 {
		return nil
	}
	return &setting.Error{Field: field, Value: value, Want: "must be the value of a label: at most 63 letters, digits, -, _ and ."}
}

// Selects reports whether f selects an object with the given namespace and labels. An invalid requirement selects nothing.
func (f *From) Selects(namespace string, objectLabels map[string]string) bool {
	if len(f.Namespaces) > 0 && !slices.Contains(f.Namespaces, namespace) {
		return false
	}
	if !labels.SelectorFromSet(f.Selector.MatchLabels).Matches(labels.Set(objectLabels)) {
		return false
	}
	for _, r := range f.Selector.MatchExpressions {
		requirement, err := labels.NewRequirement(r.Key, r.operator(), r.Values)
		if err != nil || !requirement.Matches(labels.Set(objectLabels)) {
			return false
		}
	}
	return true
}

// String returns, for example, "DNSZones with team=shop and tier In (a, b) in dns".
func (f *From) String() string {
	var parts []string
	for key, value := range f.Selector.MatchLabels {
		parts = append(parts, key+"="+value)
	}
	slices.Sort(parts)
	for _, r := range f.Selector.MatchExpressions {
		part := r.Key + " " + r.Operator
		if len(r.Values) > 0 {
			part += " (" + strings.Join(r.Values, ", ") + ")"
		}
		parts = append(parts, part)
	}

	text := "every DNSZone"
	if len(parts) > 0 {
		text = "DNSZones with " + strings.Join(parts, " and ")
	}
	if len(f.Namespaces) > 0 {
		text += " in " + strings.Join(f.Namespaces, ", ")
	}
	return text
}
