package pod

import (
	"context"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
)

// Problem is why a pod is not ready.
type Problem struct {
	Message    string
	Command    string // prints the details
	IsStarting bool   // nothing has failed yet

	crashed string // the container whose log has the reason, if any
}

// Problems returns why pods of the release are not ready. The leader cannot know that, for example, its successor crashes.
func (p *Pod) Problems(ctx context.Context) (all []Problem) {
	for _, replica := range p.replicas {
		if isReady(replica) {
			continue
		}
		problem := problemOf(replica)
		if detail := p.detailOf(ctx, replica.Name, problem); detail != "" {
			problem.Message, problem.IsStarting = problem.Message+": "+detail, false
		}
		all = append(all, problem)
	}
	return all
}

// detailOf returns the last line of a crashed container, or the last warning about a pod that does not become ready. It returns "" if the
// user may not read these.
func (p *Pod) detailOf(ctx context.Context, name string, problem Problem) string {
	var text []byte
	switch {
	case problem.crashed != "":
		text, _ = p.kubectl(ctx, "logs", name, "--container="+problem.crashed, "--tail=1", "--limit-bytes=500").Output()
	case problem.IsStarting:
		text, _ = p.kubectl(ctx, "get", "events", "--field-selector=type=Warning,reason!=Unhealthy,involvedObject.name="+name,
			`--output=jsonpath={range .items[*]}{.message}{"\n"}{end}`).Output()
	}
	lines := strings.Split(strings.TrimSpace(string(text)), "\n")
	return lines[len(lines)-1]
}

func isReady(p *corev1.Pod) bool {
	return slices.ContainsFunc(p.Status.Conditions, func(c corev1.PodCondition) bool {
		return c.Type == corev1.PodReady && c.Status == corev1.ConditionTrue
	})
}

// problemOf returns the first reason why a pod is not ready.
func problemOf(p *corev1.Pod) Problem {
	describe := "kubectl -n " + p.Namespace + " describe pod " + p.Name
	for _, c := range slices.Concat(p.Status.InitContainerStatuses, p.Status.ContainerStatuses) {
		exit := c.State.Terminated
		if exit == nil {
			exit = c.LastTerminationState.Terminated
		}
		subject := "container " + c.Name + " of pod " + p.Name
		switch waiting := c.State.Waiting; {
		case c.Ready:
		case exit != nil:
			return Problem{
				Message: fmt.Sprintf("%s has exited with status %d (%s)", subject, exit.ExitCode, exit.Reason),
				Command: "kubectl -n " + p.Namespace + " logs " + p.Name + " -c " + c.Name + " --tail=20", crashed: c.Name,
			}
		case waiting != nil && waiting.Message != "":
			return Problem{Message: subject + " cannot start: " + waiting.Message, Command: describe}
		}
	}
	for _, c := range p.Status.Conditions {
		if c.Type == corev1.PodScheduled && c.Status == corev1.ConditionFalse {
			return Problem{Message: "pod " + p.Name + " has no node: " + c.Message, Command: describe}
		}
	}
	return Problem{Message: "pod " + p.Name + " is not ready yet", Command: describe, IsStarting: true}
}
