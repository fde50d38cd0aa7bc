package convert

import (
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// Whatever manages an old instance can start it again during the move, and can delete objects that the new release needs.

const (
	managedByLabel        = "app.kubernetes.io/managed-by"
	helmReleaseAnnotation = "meta.helm.sh/release-name"
)

// installers matches the managers that only act when somebody runs them, and those that the steps always mention.
var installers = regexp.MustCompile(`(?i)^(helm|tiller|kustomize|kubectl|terraform|opentofu|pulumi|tanka|flux|argo-?cd)\b`)

// restartAdvice says what would undo `kubectl scale` for a workload, and how to prevent that. It returns "" if nothing is known to.
func restartAdvice(workload *metav1.ObjectMeta) string {
	switch manager := workload.Labels[managedByLabel]; {
	case len(workload.OwnerReferences) > 0:
		owner := workload.OwnerReferences[0]
		return fmt.Sprintf("belongs to %s %s, whose operator would restart it. Stop that operator, or delete that object with "+
			"--cascade=orphan, which keeps its other objects.", owner.Kind, owner.Name)
	case manager == "aks-app-routing-operator":
		return "belongs to AKS's add-on for application routing, whose operator would restart it. Remove its zones from the add-on with " +
			"`az aks approuting zone delete`. Do not disable the add-on, which also manages your ingress controller."
	case workload.Labels["addonmanager.kubernetes.io/mode"] == "Reconcile":
		return "belongs to an add-on of the cluster, whose manager can restart it. Turn off external-dns in that add-on."
	case manager != "" && !installers.MatchString(manager):
		return fmt.Sprintf("is managed by %s. If that is an operator, it would restart the instance, so turn off external-dns there.", manager)
	}
	return ""
}

// operatorSteps returns a step for each instance that would not stay stopped.
func (c *conversion) operatorSteps() (steps []step) {
	for _, in := range c.instances {
		if advice := restartAdvice(&in.Workload); advice != "" {
			steps = append(steps, newStep(in.object+" "+advice))
		}
	}
	return steps
}

// uninstallStep returns the step that removes the old releases. It names their Secrets and ConfigMaps that the values use.
func (c *conversion) uninstallStep() string {
	var owned, others []string
	for _, ref := range c.reusedObjects() {
		var object metav1.PartialObjectMetadata
		isDeletedWith := func(in *instance) bool {
			return in.namespace == c.instances[0].namespace && in.get(ref.kind, *ref.name, &object) && haveSameOwner(&object, &in.Workload)
		}
		if slices.ContainsFunc(c.instances, isDeletedWith) {
			owned = appendNew(owned, ref.kind+" "+*ref.name)
		} else { // rendered manifests do not show their release, and an ExternalSecret of the release can own a Secret
			others = appendNew(others, ref.kind+" "+*ref.name)
		}
	}

	step := "When all works, uninstall the old releases."
	if owned != nil {
		step += " That deletes " + strings.Join(owned, ", ") + ", without which the new pod cannot start. " +
			"First make copies of your own, and upgrade the new release with their names in the values."
	}
	if others != nil {
		step += " The values use " + strings.Join(others, ", ") + ". " +
			"First replace whatever an old release has created (`helm get manifest`) by a copy of your own."
	}
	return step
}

// reusedObjects returns the Secrets and ConfigMaps of the old pods that the values name. It omits those that users copy from another
// namespace.
func (c *conversion) reusedObjects() (all []objectReference) {
	for _, in := range c.instances {
		if in.namespace == c.instances[0].namespace {
			all = append(all, objectsOf(in.Pod)...)
			for _, secret := range in.Pod.ImagePullSecrets {
				all = append(all, objectReference{kind: "Secret", name: &secret.Name})
			}
		}
	}
	values, _ := json.Marshal(c.values) // they have already been printed
	return slices.DeleteFunc(all, func(ref objectReference) bool {
		return !regexp.MustCompile(`"(name|secretName)":"` + regexp.QuoteMeta(*ref.name) + `"`).Match(values)
	})
}

// haveSameOwner reports whether two objects of a namespace belong to one Helm release, or to one object of an operator.
func haveSameOwner(a, b metav1.Object) bool {
	if release := a.GetAnnotations()[helmReleaseAnnotation]; release != "" {
		return release == b.GetAnnotations()[helmReleaseAnnotation]
	}
	return slices.ContainsFunc(a.GetOwnerReferences(), func(ofA metav1.OwnerReference) bool {
		return slices.ContainsFunc(b.GetOwnerReferences(), func(ofB metav1.OwnerReference) bool { return ofA.UID == ofB.UID })
	})
}
