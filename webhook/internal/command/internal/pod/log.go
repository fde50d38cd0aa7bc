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
		log, _ := in.kubectl(ctx, "logs", replica.Name, "--container=external-dns", "--since=30s", "--tail=1000").Output() // see checkPods
		warnings := repeatedWarnings(string(log))
		for _, warning := range warnings[:min(len(warnings), maxOfAKind)] {
			in.add("sync", Problem{Severity: Suspicious, Message: "external-dns logs: " + warning})
		}
	}
}

// logLine matches a warning or error of external-dns, as text or JSON.
var logLine = regexp.MustCompile(`level(?:=|":")(?:warning|error)(?: msg=|","msg":)("(?:[^"\\]|\\.)*")`)

// repeatedWarnings returns the messages that a log has more than once. The webhook explains its own errors better.
func repeatedWarnings(log string) (all []string) {
	count := map[string]int{}
	for _, line := range logLine.FindAllStringSubmatch(log, -1) {
		message, err := strconv.Unquote(line[1])
		count[message]++
		if err == nil && count[message] == 2 && !strings.Contains(message, "soft error") {
			all = append(all, message)
		}
	}
	return all
}
