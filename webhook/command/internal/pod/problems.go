package pod

import (
	"context"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
)

// podProblem is why a pod is not ready. It is Suspicious while nothing has failed yet.
type podProblem struct {
	Problem
	crashedContainer string // the container whose log has the reason, if any
	previousFlag     string // the flag that selects this log, also if the container runs again
}

// checkPods reports the pods that are not ready, and those of failed hooks, whose output a GitOps controller does not show.
func (in *inspection) checkPods(ctx context.Context, pods []corev1.Pod) {
	for i := range pods {
		p := &pods[i]
		isFailedHook := isJob(p) && p.Status.Phase == corev1.PodFailed
		isActive := p.Status.Phase == corev1.PodPending || p.Status.Phase == corev1.PodRunning
		shouldRun := !isJob(p) && isActive
		if !shouldRun && !isFailedHook {
			continue
		}
		if isReady(p) {
			continue
		}
		problem := problemOf(p)
		if detail := in.detailOf(ctx, p.Name, problem); detail != "" {
			problem.Message += ": " + detail
			problem.Severity = Broken
		}
		if isFailedHook {
			problem.Message = "a hook has stopped an upgrade: " + problem.Message
			problem.Severity = Suspicious
		}
		in.add("pods", problem.Problem)
	}
}

func isJob(p *corev1.Pod) bool { return p.Spec.RestartPolicy != corev1.RestartPolicyAlways }

// detailOf returns the last lines of a crashed container, or the last warning about a pod that does not become ready. It returns "" if the
// user may not read these.
func (p *Pod) detailOf(ctx context.Context, name string, problem podProblem) string {
	if problem.crashedContainer != "" {
		log, _ := p.kubectl(ctx, "logs", name, "--container="+problem.crashedContainer, "--tail=3", problem.previousFlag).Output()
		return lastLines(string(log))
	}
	if problem.Severity != Suspicious { // the message already has the reason
		return ""
	}
	events, _ := p.kubectl(ctx, "get", "events", "--field-selector=type=Warning,reason!=Unhealthy,involvedObject.name="+name,
		`--output=jsonpath={range .items[*]}{.message}{"\n"}{end}`).Output()
	warnings := strings.Split(strings.TrimSpace(string(events)), "\n")
	return warnings[len(warnings)-1]
}

// lastLines returns the last line of a log. A short one, such as that of BIND, rarely has the reason, so earlier lines are then added.
func lastLines(log string) (text string) {
	const enoughBytes, maxLineLength = 150, 500
	lines := strings.Split(strings.TrimSpace(log), "\n")
	// Lines are added from the end. The last line is shortened if it is too long, and earlier long lines are skipped.
	for i := len(lines) - 1; i >= 0 && len(text) < enoughBytes; i-- {
		if text == "" || len(lines[i]) <= maxLineLength {
			text = fmt.Sprintf("%.*s\n%s", maxLineLength, lines[i], text)
		}
	}
	return strings.TrimSpace(text)
}

func isReady(p *corev1.Pod) bool {
	return slices.ContainsFunc(p.Status.Conditions, func(c corev1.PodCondition) bool {
		return c.Type == corev1.PodReady && c.Status == corev1.ConditionTrue
	})
}

// problemOf returns the first reason why a pod is not ready.
func problemOf(p *corev1.Pod) podProblem {
	describe := seeCommand("kubectl -n " + p.Namespace + " describe pod " + p.Name)
	for _, c := range slices.Concat(p.Status.InitContainerStatuses, p.Status.ContainerStatuses) {
		if c.Ready {
			continue
		}
		exit := c.State.Terminated
		if exit == nil {
			exit = c.LastTerminationState.Terminated
		}
		subject := "container " + c.Name + " of pod " + p.Name
		switch waiting := c.State.Waiting; {
		case exit != nil:
			previousFlag := fmt.Sprint("--previous=", c.State.Running != nil)
			fix := seeCommand("kubectl -n " + p.Namespace + " logs " + p.Name + " -c " + c.Name + " --tail=20 " + previousFlag)
			if exit.Reason == "OOMKilled" {
				fix = "raise its memory limit, which is one of the chart's values resources.limits.memory (docs/performance.md)"
			}
			return podProblem{crashedContainer: c.Name, previousFlag: previousFlag, Problem: Problem{
				Severity: Broken,
				Message:  fmt.Sprintf("%s has exited with status %d (%s)", subject, exit.ExitCode, exit.Reason),
				Fix:      fix,
			}}
		case waiting != nil && waiting.Message != "":
			return podProblem{Problem: Problem{Message: subject + " cannot start: " + waiting.Message, Fix: describe, Severity: Broken}}
		}
	}
	for _, c := range p.Status.Conditions {
		if c.Type == corev1.PodScheduled && c.Status == corev1.ConditionFalse {
			return podProblem{Problem: Problem{Message: "pod " + p.Name + " has no node: " + c.Message, Fix: describe, Severity: Broken}}
		}
	}
	return podProblem{Problem: Problem{Message: "pod " + p.Name + " is not ready yet", Fix: describe, Severity: Suspicious}}
}
