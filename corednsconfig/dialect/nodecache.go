package dialect

import (
	"cmp"
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/selection"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// searchPage is the number of pods that one request reads in the search for a cache on the nodes.
const searchPage = 50

// nodeCachePods returns the pods of a DNS cache on the nodes. Charts give them other labels than the manifest of Kubernetes does.
func (r *reader) nodeCachePods() []corev1.Pod {
	if pods := r.pods(systemNamespace, map[string]string{appLabel: nodeLocalApp}); len(pods) > 0 {
		return pods
	}
	if found := r.findNodeCache(); found != nil {
		return r.pods(systemNamespace, nodeCacheSelector(*found))
	}
	return nil
}

// findNodeCache returns one pod of the cache, or nil.
//
// Paging through all pods would need more requests with every node. But the pods of a DaemonSet have the same revision hash, and one
// of them is enough. So the search only reads first pages, and each request excludes the revisions that it has already seen.
func (r *reader) findNodeCache() *corev1.Pod {
	seenRevisions := []string{noRevision}
	selector := labels.Everything()
	for isFirstRequest := true; ; isFirstRequest = false {
		var page corev1.PodList
		r.list(&page, "pods", client.InNamespace(systemNamespace), client.MatchingLabelsSelector{Selector: selector}, client.Limit(searchPage))
		if i := slices.IndexFunc(page.Items, runsNodeCache); i >= 0 {
			return &page.Items[i]
		}
		if page.Continue == "" { // there are no more pods
			return nil
		}

		countBefore := len(seenRevisions)
		seenRevisions = unique(seenRevisions, revisionsOf(page.Items))
		wouldRepeatRequest := !isFirstRequest && len(seenRevisions) == countBefore
		if wouldRepeatRequest {
			return nil
		}
		if selector, r.err = otherRevisions(seenRevisions); r.err != nil {
			return nil
		}
	}
}

// noRevision stands for the hash of a pod without one. It is always excluded, because a selector needs at least one value.
const noRevision = "none"

func revisionsOf(pods []corev1.Pod) []string {
	var hashes []string
	for _, p := range pods {
		hashes = append(hashes, cmp.Or(p.Labels[appsv1.DefaultDaemonSetUniqueLabelKey], noRevision))
	}
	return hashes
}

// otherRevisions selects the pods of DaemonSets, except those with one of these revision hashes.
func otherRevisions(hashes []string) (labels.Selector, error) {
	hasOne, err := labels.Parse(appsv1.DefaultDaemonSetUniqueLabelKey)
	if err != nil {
		return nil, err
	}
	isOther, err := labels.NewRequirement(appsv1.DefaultDaemonSetUniqueLabelKey, selection.NotIn, hashes)
	if err != nil {
		return nil, err
	}
	return hasOne.Add(*isOther), nil
}

// runsNodeCache reports whether a pod is a DNS cache on its node. Only the label shows that for a plain CoreDNS.
func runsNodeCache(p corev1.Pod) bool {
	proc, _ := dnsProcess(p.Spec)
	return proc.isNodeCache() || p.Labels[appLabel] == nodeLocalApp
}

// nodeCacheSelector returns the labels that a pod of the cache shares with the others, if possible also during an upgrade.
func nodeCacheSelector(p corev1.Pod) map[string]string {
	if p.Labels[appLabel] == nodeLocalApp {
		return map[string]string{appLabel: nodeLocalApp}
	}
	selector := map[string]string{}
	for _, key := range []string{appLabel, "app", "name", "app.kubernetes.io/name", "app.kubernetes.io/component"} {
		if value, has := p.Labels[key]; has {
			selector[key] = value
		}
	}
	if len(selector) == 0 {
		selector[appsv1.DefaultDaemonSetUniqueLabelKey] = p.Labels[appsv1.DefaultDaemonSetUniqueLabelKey]
	}
	return selector
}
