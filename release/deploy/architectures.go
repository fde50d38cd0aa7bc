package main

import (
	"cmp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"
	"k8s.io/klog/v2"
)

const usualArchitectures = "amd64 arm64"

// architecturesFor returns the architectures of the nodes on which pods can run. If a pod has no such node, an autoscaler may start one
// of any usual architecture.
func architecturesFor(pods []corev1.PodSpec, nodes []corev1.Node) (all []string) {
	for _, pod := range pods {
		var own []string
		for i := range nodes {
			if canRun(pod, &nodes[i]) {
				own = append(own, cmp.Or(nodes[i].Status.NodeInfo.Architecture, nodes[i].Labels[corev1.LabelArchStable]))
			}
		}
		if own = slices.DeleteFunc(own, func(a string) bool { return a == "" }); len(own) == 0 { // a node may not have reported it yet
			own = strings.Fields(cmp.Or(pod.NodeSelector[corev1.LabelArchStable], usualArchitectures))
		}
		all = append(all, own...)
	}
	return slices.Compact(slices.Sorted(slices.Values(all)))
}

// canRun reports whether a pod can be scheduled on a node, now or when the node is ready.
func canRun(pod corev1.PodSpec, node *corev1.Node) bool {
	repels := func(taint corev1.Taint) bool {
		tolerates := func(t corev1.Toleration) bool { return t.ToleratesTaint(klog.Logger{}, &taint, true) }
		return taint.Effect != corev1.TaintEffectPreferNoSchedule && !isTemporary(taint) && !slices.ContainsFunc(pod.Tolerations, tolerates)
	}
	matches, _ := nodeaffinity.GetRequiredNodeAffinity(&corev1.Pod{Spec: pod}).Match(node) // the API server reports an invalid affinity
	return matches && !slices.ContainsFunc(node.Spec.Taints, repels)
}

// isTemporary reports whether a taint describes the state of a node, and not its purpose.
func isTemporary(taint corev1.Taint) bool {
	domain, name, _ := strings.Cut(taint.Key, "/")
	return domain == "node.kubernetes.io" || domain == "node.cloudprovider.kubernetes.io" || name == "agent-not-ready"
}
