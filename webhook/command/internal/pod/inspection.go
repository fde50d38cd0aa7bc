package pod

import (
	"context"
	"net/http"
	"net/url"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/spokedns/spokedns/internal/listwatch"
)

// Severity is how certain it is that a Problem is a fault.
type Severity int

// The severities.
const (
	Broken     Severity = iota
	Suspicious          // it may be intended or temporary
	Unchecked           // the user may not read something
)

// Problem is something that is wrong with the objects of a release.
type Problem struct {
	Severity            Severity
	Check, Message, Fix string
}

func seeCommand(command string) string { return "`" + command + "` has the details" }

// inspection reads the objects of a release with the user's permissions. The webhook may not read them.
type inspection struct {
	*Pod
	problems []Problem
	unread   []string // the resources that could not be listed
}

// Problems returns what is wrong with the pod's release. The leader cannot know that, for example, its successor crashes.
func (p *Pod) Problems(ctx context.Context) []Problem {
	const inspectionTimeout = 4 * timeout // for all requests together
	ctx, cancel := context.WithTimeout(ctx, inspectionTimeout)
	defer cancel()
	in := &inspection{Pod: p}
	pods := in.pods(ctx)
	in.checkWorkloads(ctx, pods)
	in.checkPods(ctx, pods)
	in.checkServices(ctx, pods)
	in.checkSecrets(ctx, pods)
	in.checkRoles(ctx)
	in.checkManualChanges(ctx)
	in.checkConditions(ctx)
	in.checkMonitoring(ctx)
	in.checkLog(ctx)
	in.checkSites(ctx, pods)
	if unread := slices.Compact(slices.Sorted(slices.Values(in.unread))); len(unread) > 0 {
		in.add("release", Problem{Severity: Unchecked, Message: "these cannot be listed from this computer: " + strings.Join(unread, ", ")})
	}
	return in.problems
}

func (in *inspection) add(check string, problems ...Problem) {
	for _, p := range problems {
		p.Check = check
		in.problems = append(in.problems, p)
	}
}

// pods returns the current pods of the release. Not all of them have the label part-of.
func (in *inspection) pods(ctx context.Context) []corev1.Pod {
	all := inNamespace[corev1.Pod](ctx, in, "/api/v1", "pods", instanceLabel+"="+in.release())
	return slices.DeleteFunc(all, func(p corev1.Pod) bool {
		return p.DeletionTimestamp != nil || !strings.HasPrefix(p.Labels["app.kubernetes.io/name"], "spokedns")
	})
}

// ofRelease returns the objects of the release. group is the path of their API.
func ofRelease[T any](ctx context.Context, in *inspection, group, resource string) []T {
	return inNamespace[T](ctx, in, group, resource, in.selector())
}

func (p *Pod) selector() string {
	return instanceLabel + "=" + p.release() + ",app.kubernetes.io/part-of=spokedns"
}

// inNamespace returns objects in the namespace of the release.
func inNamespace[T any](ctx context.Context, in *inspection, group, resource, selector string) []T {
	found, err := listAll[T](ctx, in.api, group+"/namespaces/"+in.Namespace+"/"+resource, selector)
	if err != nil && !listwatch.Refused(err, http.StatusNotFound) {
		in.unread = append(in.unread, resource)
	}
	return found
}

func listAll[T any](ctx context.Context, api *listwatch.Client, path, selector string) (all []T, err error) {
	_, err = api.List(ctx, path, url.Values{"labelSelector": {selector}}, func(read listwatch.Decode) error {
		var object T
		if err := read(&object); err != nil {
			return err
		}
		all = append(all, object)
		return nil
	})
	return all, err
}
