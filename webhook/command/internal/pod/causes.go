package pod

import (
	"context"
	"regexp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
)

const nameServerLabel = "app.kubernetes.io/name=spokedns-nameserver"

// responseOfService matches the lines in which a DNS service has responded. Their words about permissions and timeouts are not about the
// cluster.
var responseOfService = regexp.MustCompile(`(?m)^view .*(\bthrottled\b|\b40[13]\b).*$`)

// PossibleCauses returns the parts of the release that can explain the errors in a text. Without these errors, they are no problem. The
// text has a line for each error. Those about a view begin with the word view.
func (p *Pod) PossibleCauses(ctx context.Context, errorText string) []Problem {
	errorText = responseOfService.ReplaceAllString(errorText, "")
	mentions := func(words ...string) bool {
		return slices.ContainsFunc(words, func(word string) bool { return strings.Contains(errorText, word) })
	}
	in := &inspection{Pod: p}
	if mentions("timeout", "timed out", "deadline exceeded", "no response", "no answer") {
		in.suspectNetworkPolicies(ctx)
	}
	isKeyRejected := mentions("BADSIG", "BADKEY", "does not accept key") && !mentions("key statement") // no server starts with an invalid key
	if isKeyRejected && len(inNamespace[workload](ctx, in, "/apis/apps/v1", "statefulsets", nameServerLabel)) > 0 {
		in.add("release", Problem{
			Severity: Suspicious, Message: "the name servers in this namespace only read their keys when they start",
			Fix: "if a key was replaced, run `kubectl -n " + p.Namespace + " rollout restart statefulset --selector " + nameServerLabel +
				"`. Otherwise, compare tsig.name, tsig.secretFile and webhook.secrets with the Secret of that server",
		})
	}
	isExplained := mentions("permissions are missing", "has no node", "is scaled to 0")
	if mentions("no such host", "forbidden", "Unauthorized") && !isExplained {
		in.add("release", Problem{
			Severity: Suspicious, Message: "a Service, role or service account of the release may be missing",
			Fix: p.restoreAdvice(),
		})
	}
	return in.problems
}

// suspectNetworkPolicies reports the policies of others that apply to pods of the release, and the release's own limits for egress.
func (in *inspection) suspectNetworkPolicies(ctx context.Context) {
	pods := in.pods(ctx)
	for _, policy := range inNamespace[networkingv1.NetworkPolicy](ctx, in, "/apis/networking.k8s.io/v1", "networkpolicies", "") {
		selector, err := metav1.LabelSelectorAsSelector(&policy.Spec.PodSelector)
		isSelected := func(p corev1.Pod) bool { return !isJob(&p) && selector.Matches(labels.Set(p.Labels)) }
		limitsEgress := slices.Contains(policy.Spec.PolicyTypes, networkingv1.PolicyTypeEgress)
		isOwnIngressPolicy := policy.Labels[instanceLabel] == in.release() && !limitsEgress
		if err == nil && !isOwnIngressPolicy && slices.ContainsFunc(pods, isSelected) {
			in.add("release", Problem{
				Severity: Suspicious, Message: "networkpolicy/" + policy.Name + " limits the connections of the release's pods",
				Fix: "check that it allows the DNS services, the cluster's DNS, and the API server",
			})
		}
	}
}
