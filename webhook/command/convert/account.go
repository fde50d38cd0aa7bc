package convert

import (
	"cmp"
	"slices"

	corev1 "k8s.io/api/core/v1"
)

// The clouds grant an identity to a ServiceAccount by its namespace and name, and not always with an annotation. Another team often
// manages that grant, so the new pod uses the old ServiceAccount.

// convertIdentity returns the cloud identity of the instance's ServiceAccount. The new pod gets it, unless an identity is already set.
func (in *instance) convertIdentity(setting, annotation string) string {
	isAccountUnreadable := in.account.Name == "" && in.Pod.ServiceAccountName != ""
	if isAccountUnreadable {
		in.problem("Its ServiceAccount cannot be read. If that has the annotation %s, copy it to webhook.identity.%s.", annotation, setting)
	}
	in.identity = in.account.Annotations[annotation]
	// All instances become views of one pod, so an instance without an identity would get that of another one in the same cloud.
	for _, other := range in.instances {
		if in.identity == "" && other.cloud() == in.cloud() && other.account.Annotations[annotation] != "" {
			in.problem("Its view would use the identity of %s. Set its own in the backend, or %s.", other.object, ownRelease)
		}
	}
	if in.values.get("identity."+setting) == nil {
		in.values.set("identity."+setting, in.identity)
	}
	if in.identity != "" || in.Pod.ServiceAccountName != "" && !slices.ContainsFunc(in.env, isStoredKey) {
		in.withIdentity = append(in.withIdentity, in)
	}
	return in.identity
}

func isStoredKey(e corev1.EnvVar) bool {
	return e.Name == "AWS_ACCESS_KEY_ID" || e.Name == "AWS_SHARED_CREDENTIALS_FILE"
}

func (in *instance) accountName() string { return cmp.Or(in.Pod.ServiceAccountName, "default") }

// convertServiceAccount selects the ServiceAccount of the new pod, and asks for the grants that it lacks.
func (c *conversion) convertServiceAccount() {
	if len(c.withIdentity) == 0 {
		return
	}
	namespace, name := c.instances[0].namespace, c.deployment()
	first := c.withIdentity[0]
	// The old ServiceAccount lacks the annotation for another cloud.
	isOfOtherCloud := func(in *instance) bool { return in.cloud() != first.cloud() && in.accountName() != first.accountName() }
	if first.namespace == namespace && !slices.ContainsFunc(c.withIdentity, isOfOtherCloud) {
		name = first.accountName()
		c.values.set("serviceAccount.name", name)
		c.values.set("serviceAccount.create", new(false))
	}
	for _, in := range c.withIdentity {
		if in.namespace != namespace || in.accountName() != name {
			in.prepare("If your cloud grants %s to the ServiceAccount %s/%s, also grant it to %s/%s.",
				cmp.Or(in.identity, "access"), in.namespace, in.accountName(), namespace, name)
		}
	}
}
