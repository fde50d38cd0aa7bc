package policy

import (
	"slices"

	"k8s.io/apimachinery/pkg/labels"

	"github.com/spokedns/spokedns/internal/setting"
)

// selectors are the compiled label selectors of a rule or of external-dns. An empty one matches everything.
type selectors struct{ labels, annotations, gatewayLabels labels.Selector }

func validateSelectors(path, label, annotation, gatewayLabel string, errs *setting.Errors) {
	for _, s := range []struct{ field, selector string }{
		{"labelFilter", label}, {"annotationFilter", annotation}, {"gatewayLabelFilter", gatewayLabel},
	} {
		if _, err := labels.Parse(s.selector); err != nil {
			errs.Add(path+"."+s.field, s.selector, "must be a label selector, such as dns=public or dns in (a, b)")
		}
	}
}

// parseSelectors compiles selectors. An invalid one matches nothing.
func parseSelectors(label, annotation, gatewayLabel string) selectors {
	parse := func(text string) labels.Selector {
		selector, err := labels.Parse(text)
		if err != nil {
			return labels.Nothing()
		}
		return selector
	}
	return selectors{parse(label), parse(annotation), parse(gatewayLabel)}
}

// usesKey reports whether one of the selectors depends on a key.
func usesKey(key string, selectors ...labels.Selector) bool {
	return slices.ContainsFunc(selectors, func(s labels.Selector) bool {
		requirements, _ := s.Requirements()
		return slices.ContainsFunc(requirements, func(r labels.Requirement) bool { return r.Key() == key })
	})
}
