package pod

import (
	"context"
	"fmt"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
)

// workload is a Deployment or StatefulSet.
type workload struct {
	Metadata metav1.ObjectMeta
	Spec     struct {
		Replicas int
		Paused   bool
	}
	Status struct {
		Replicas       int
		Conditions     []appsv1.DeploymentCondition
		UpdateRevision string // the latest revision of a StatefulSet
	}
}

// problems returns why a workload has no pods, or no current ones.
func (w *workload) problems(kind string) []Problem {
	name := kind + "/" + w.Metadata.Name
	kubectl := "kubectl -n " + w.Metadata.Namespace
	describe := seeCommand(kubectl + " describe " + name)
	failure := slices.IndexFunc(w.Status.Conditions, func(c appsv1.DeploymentCondition) bool {
		return c.Type == appsv1.DeploymentReplicaFailure && c.Status == corev1.ConditionTrue
	})
	switch {
	case w.Spec.Replicas == 0:
		fix := "unless it was stopped on purpose, run `" + kubectl + " scale " + name + " --replicas=1`, or with the number in your values"
		return []Problem{{Message: name + " is scaled to 0", Fix: fix}}
	case failure >= 0:
		return []Problem{{Message: name + " cannot create a pod: " + w.Status.Conditions[failure].Message, Fix: describe}}
	case w.Spec.Paused:
		fix := "when its pods may be replaced again, run `" + kubectl + " rollout resume " + name + "`"
		return []Problem{{Severity: Suspicious, Message: name + " is paused, so it gets no new values", Fix: fix}}
	case w.Status.Replicas == 0:
		return []Problem{{Message: name + " has no pod", Fix: describe}}
	}
	return nil
}

// blockingPods returns the broken pods of a StatefulSet's former revisions. Kubernetes can wait for them to become ready forever.
func (w *workload) blockingPods(pods []corev1.Pod) (all []Problem) {
	for i := range pods {
		p := &pods[i]
		isOutdated := p.Labels[appsv1.StatefulSetRevisionLabel] != w.Status.UpdateRevision
		if metav1.IsControlledBy(p, &w.Metadata) && isOutdated && !isReady(p) {
			all = append(all, Problem{
				Severity: Suspicious, Message: "pod " + p.Name + " still has former values, and may not be replaced while it is not ready",
				Fix: "run `kubectl -n " + p.Namespace + " delete pod " + p.Name + "`",
			})
		}
	}
	return all
}

func (in *inspection) checkWorkloads(ctx context.Context, pods []corev1.Pod) {
	for _, kind := range []string{"deployment", "statefulset"} {
		for _, w := range ofRelease[workload](ctx, in, "/apis/apps/v1", kind+"s") {
			in.add("pods", w.problems(kind)...)
			in.add("pods", w.blockingPods(pods)...)
		}
	}
}

func (in *inspection) checkServices(ctx context.Context, pods []corev1.Pod) {
	for _, s := range ofRelease[corev1.Service](ctx, in, "/api/v1", "services") {
		in.add("release", serviceProblems(&s, pods)...)
	}
}

// serviceProblems returns why clients cannot use a Service.
func serviceProblems(s *corev1.Service, pods []corev1.Pod) []Problem {
	selector := labels.SelectorFromSet(s.Spec.Selector)
	isSelected := func(p corev1.Pod) bool { return selector.Matches(labels.Set(p.Labels)) }
	if len(pods) > 0 && !slices.ContainsFunc(pods, isSelected) {
		message := fmt.Sprintf("service/%s selects no pod with %s", s.Name, selector)
		return []Problem{{Severity: Broken, Message: message, Fix: describeService(s)}}
	}
	return AddressProblems(s)
}

// AddressProblems returns a problem if a Service is a load balancer without an address.
func AddressProblems(s *corev1.Service) []Problem {
	if s.Spec.Type != corev1.ServiceTypeLoadBalancer || len(s.Status.LoadBalancer.Ingress)+len(s.Spec.ExternalIPs) > 0 {
		return nil
	}
	return []Problem{{
		Severity: Suspicious,
		Message:  "the load balancer of service/" + s.Name + " has no address, so clients can only use its node port",
		Fix:      describeService(s) + ", and the values for your platform in docs/platforms.md",
	}}
}

func describeService(s *corev1.Service) string {
	return seeCommand("kubectl -n " + s.Namespace + " describe service " + s.Name)
}

// checkSecrets reports deleted Secrets. A pod keeps their files, but its successor cannot start.
func (in *inspection) checkSecrets(ctx context.Context, pods []corev1.Pod) {
	table, err := in.kubectl(ctx, "get", "secrets", "--no-headers").Output() // for a table, the API server sends no data of Secrets
	if err != nil {
		in.unread = append(in.unread, "secrets")
		return
	}
	known := strings.Fields(string(table))
	for i := range pods {
		for _, name := range requiredSecrets(&pods[i]) {
			if !slices.Contains(known, name) {
				known = append(known, name) // so that it is only reported once
				in.add("release", Problem{
					Message: "secret/" + name + " does not exist, and pod " + pods[i].Name + " needs it for each start",
					Fix: "restore it, or correct its name in the values. For the release's own name servers, " +
						"an upgrade without --wait creates a new key, and doctor then prints the command that restarts them",
				})
			}
		}
	}
}

func requiredSecrets(p *corev1.Pod) (names []string) {
	add := func(name string, optional *bool) {
		isOptional := optional != nil && *optional
		if !isJob(p) && !isOptional {
			names = append(names, name)
		}
	}
	for _, v := range p.Spec.Volumes {
		if v.Secret != nil {
			add(v.Secret.SecretName, v.Secret.Optional)
		}
		if v.Projected == nil {
			continue
		}
		for _, source := range v.Projected.Sources {
			if source.Secret != nil {
				add(source.Secret.Name, source.Secret.Optional)
			}
		}
	}
	return names
}
