package manifest

import (
	"cmp"
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/spokedns/spokedns/internal/spelling"
)

func ingressClassOf(u *unstructured.Unstructured) string {
	return cmp.Or(textOf(u.Object, "spec", "ingressClassName"), u.GetAnnotations()["kubernetes.io/ingress.class"])
}

// AssumeIngressClasses adds the IngressClasses that Ingresses name, because charts usually install them. It omits a class that is in the
// current manifests, the old manifests or the rules, or that looks like a misspelling of such a class.
func (o *Objects) AssumeIngressClasses(inRules []string, old *Objects) {
	var inManifests []string
	for _, u := range slices.Concat(o.OfKind("IngressClass"), old.OfKind("IngressClass")) {
		inManifests = append(inManifests, u.GetName())
	}
	added := map[string]bool{}
	known := slices.Concat(inManifests, inRules)
	for _, u := range o.OfKind("Ingress") {
		class := ingressClassOf(u)
		resemblesClass := func(k string) bool { return k == class || spelling.IsTypo(class, k) }
		if class == "" || added[class] || slices.ContainsFunc(known, resemblesClass) {
			continue
		}
		added[class] = true
		o.add(&unstructured.Unstructured{Object: map[string]any{
			"apiVersion": "networking.k8s.io/v1", "kind": "IngressClass", "metadata": map[string]any{"name": class},
		}})
	}
}
