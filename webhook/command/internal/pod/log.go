package pod

import (
	"context"
	"regexp"
	"strconv"
	"strings"
)

// checkLog reports what external-dns warns of in each synchronization, such as a record that it skips. It does not tell the webhook.
func (in *inspection) checkLog(ctx context.Context) {
	for _, replica := range in.replicas {
		// The error is ignored, because checkPods reports a container that does not run.
		log, _ := in.kubectl(ctx, "logs", replica.Name, "--container=external-dns", "--since=30s", "--tail=1000").Output()
		warnings := repeatedWarnings(string(log))
		for _, warning := range warnings[:min(len(warnings), maxOfAKind)] {
			in.add("sync", Problem{Severity: Suspicious, Message: "external-dns logs: " + warning})
		}
	}
}

// logLine matches a warning or error of external-dns, as text or JSON. Its group is the quoted message.
var logLine = regexp.MustCompile(`level(?:=|":")(?:warning|error)(?: msg=|","msg":)("(?:[^"\\]|\\.)*")`)

// repeatedWarnings returns the messages that a log has more than once. The webhook explains its own errors better.
func repeatedWarnings(log string) (all []string) {
	count := map[string]int{}
	for _, line := range logLine.FindAllStringSubmatch(log, -1) {
		message, err := strconv.Unquote(line[1])
		count[message]++
		isFirstRepetition := count[message] == 2
		isFromWebhook := strings.Contains(message, "soft error")
		if err == nil && isFirstRepetition && !isFromWebhook {
			all = append(all, message)
		}
	}
	return all
}
